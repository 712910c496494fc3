.PHONY: test-appliance
test-appliance: skerry images deps-image ## enroll, update and replace machines that run the appliance in QEMU (amd64, root)
	@PYTHONPATH=test SKERRY=$(abspath $(B)/skerry) $(PYTHON) test/appliance/story.py
