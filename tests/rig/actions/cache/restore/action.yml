name: restore
description: Stand-in for actions/cache/restore, with a single path and a single restore key.
inputs: {path: {}, key: {}, restore-keys: {}}
runs: {using: node24, main: index.js}
