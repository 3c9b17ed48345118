end_of_life: 2030-05-31
archive: https://vault.centos.org
