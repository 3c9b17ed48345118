end_of_life: 2030-06-30 # of its long-term support
archive: http://archive.debian.org/debian http://archive.debian.org/debian-security
