const { globSync, statSync } = require("node:fs");
const { DefaultArtifactClient } = require("@actions/artifact");
const { getInput } = require("@actions/core");

const directory = getInput("path");
const files = globSync(`${directory}/**`).filter((path) => statSync(path).isFile());
new DefaultArtifactClient().uploadArtifact(getInput("name"), files, directory);
