os-update-command: systemd-sysupdate
upgrade-signers-file: /etc/skerry/release-key.pub
