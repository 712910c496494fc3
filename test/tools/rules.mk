# A machine with control groups v2 only, in qemu. Not a part of `make test`: it fetches a kernel and takes some minutes.
.PHONY: test-cgroup2
test-cgroup2: $(B)/skerry $(B)/test_os $(B)/test_runtime test-tools ## Skerry on a kernel with control groups v2 only, in a virtual machine (needs qemu-system-x86)
	@test/tools/cgroup2_vm.sh $(B)/skerry $(TEST_TOOLS)/images $(TEST_TOOLS)/bin/kubectl-1.20 $(TEST_TOOLS)/cgroup2 \
	  $(B)/test_os $(B)/test_runtime

.PHONY: test-container-cgroup2
test-container-cgroup2: $(B)/skerry test-tools ## the container image under Podman in the same virtual machine
	@CONTAINER=1 test/tools/cgroup2_vm.sh $(B)/skerry $(TEST_TOOLS)/images $(B)/skerry $(TEST_TOOLS)/cgroup2

.PHONY: test-confinement
test-confinement: $(B)/skerry test-tools ## AppArmor, SELinux and swap in the same virtual machine
	@for module in apparmor selinux; do \
	  SECURITY=$$module test/tools/cgroup2_vm.sh $(B)/skerry $(TEST_TOOLS)/images $(B)/skerry $(TEST_TOOLS)/cgroup2; done

.PHONY: test-storage-kernel
test-storage-kernel: $(B)/skerry test-tools ## project quotas, NFS and iSCSI under User Mode Linux, which it fetches (amd64)
	@SKERRY=$(B)/skerry TEST_TOOLS=$(TEST_TOOLS) test/e2e/storage/volumes/other_kernel.sh $(TEST_TOOLS)/other-kernel

.PHONY: test-wireguard
test-wireguard: $(B)/skerry test-tools ## WireGuard between three nodes under Debian's kernel, which it fetches (needs qemu-system-x86)
	@SKERRY=$(B)/skerry TEST_TOOLS=$(TEST_TOOLS) test/e2e/net/network/other_kernel.sh $(TEST_TOOLS)/wireguard test/e2e/net/network/wireguard_test.py
