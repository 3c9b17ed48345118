# shellcheck disable=SC2016,SC2034  # dnf's variable, for ../centos/family.sh
mirror_release='$releasever'
