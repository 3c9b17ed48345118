name: save
description: Stand-in for actions/cache/save, with a single path.
inputs: {path: {}, key: {}}
runs: {using: node24, main: index.js}
