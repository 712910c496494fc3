.PHONY: test-appliance test-appliance-arm64
test-appliance: skerry images deps-image ## enroll, update and replace machines that run the appliance in QEMU (amd64, root)
	@PYTHONPATH=test SKERRY=$(abspath $(B)/skerry) $(PYTHON) test/appliance/story.py
test-appliance-arm64: skerry images ## enroll and update a machine that runs the arm64 appliance in QEMU (amd64, root)
	@test/tools/deps.sh image arm64 qemu-system-arm qemu-efi-aarch64
	@$(MAKE) ARCH=arm64 skerry
	@PYTHONPATH=test SKERRY=$(abspath $(B)/skerry) $(PYTHON) test/appliance/arm64.py $(abspath $(B)-arm64/skerry)
