# The appliance: docs/install/appliance.md.
.PHONY: image deps-image
deps-image:
	@test/tools/deps.sh image $(CROSS)
# A make of its own sees the tools that have just been installed.
image: deps-image ## a disk image with A/B updates in build/appliance (root); needs HUB and HUB_CA_HASH
	@$(if $(IMAGE_SKERRY),,$(MAKE) skerry)
	@config/image/build.sh $(SKERRY_THIRD_PARTY_DIR) build/image $(ARCH) $(or $(IMAGE_SKERRY),$(B)/skerry) $(O)/appliance/$(ARCH)
