# labctl-hostkeys.service makes the host keys, without the slow RSA key.
ln -sf /dev/null /etc/systemd/system/sshd-keygen.service
