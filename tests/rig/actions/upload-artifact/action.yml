name: upload
description: Stand-in for actions/upload-artifact, with a single directory.
inputs: {name: {}, path: {}}
runs: {using: node24, main: index.js}
