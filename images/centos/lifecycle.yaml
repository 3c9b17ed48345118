end_of_life: 2027-05-31
archive: https://vault.centos.org
successor: alma9
repository_test: dnf makecache --repo=baseos,highavailability --setopt=timeout=15 --setopt=*.skip_if_unavailable=0
