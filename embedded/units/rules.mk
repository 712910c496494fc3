# The systemd units that `skerry migrate from-k3s` installs.
$(eval $(call embed_blob,migrate,server_unit,systemd/skerry.service))
$(eval $(call embed_blob,migrate,agent_unit,systemd/skerry-agent.service))
