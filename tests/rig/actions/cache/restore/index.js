const { restoreCache } = require("@actions/cache");
const { getInput } = require("@actions/core");

restoreCache([getInput("path")], getInput("key"), [getInput("restore-keys")]);
