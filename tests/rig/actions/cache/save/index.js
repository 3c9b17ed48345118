const { saveCache } = require("@actions/cache");
const { getInput } = require("@actions/core");

saveCache([getInput("path")], getInput("key"));
