// The RuntimeClasses that Skerry provides for host programs and virtual machines (docs/workloads/mixed-workloads.md).
//
// What a pod is depends on the handler of its RuntimeClass, not on the class's name: an administrator may define
// further classes with these handlers, and may already have a class of one of these names for another runtime.
#pragma once

#include <array>
#include <string_view>

namespace skerry::api::runtime_classes {

struct Class {
  std::string_view name;  // Both the RuntimeClass and the value for --enable-runtime have this name.
  std::string_view handler;
  std::string_view node_label;  // It is "true" on the nodes that enable the class.
};

inline constexpr Class kHost{"host", "skerry-host", "runtime.skerry.io/host"};
inline constexpr Class kHostRaw{"host-raw", "skerry-host-raw", "runtime.skerry.io/host-raw"};
inline constexpr Class kVm{"vm", "skerry-vm", "runtime.skerry.io/vm"};
inline constexpr std::array<Class, 3> kAll{kHost, kHostRaw, kVm};

// It is "true" on the nodes that enable kVm and have working KVM.
inline constexpr std::string_view kKvmLabel = "runtime.skerry.io/kvm";

// The pod overhead of kVm. It is QEMU's own memory.
inline constexpr std::string_view kVmMemoryOverhead = "128Mi";

// The image names that stand for no image: a program that is installed on the node, and a machine that boots from a
// volume. In pods of other classes, they are ordinary names.
inline constexpr std::string_view kHostImage = "host";
inline constexpr std::string_view kNoImage = "none";

// The prefix of the pod annotations that configure a virtual machine.
inline constexpr std::string_view kVmAnnotationPrefix = "vm.skerry.io/";
// With the value "true", the machine's container runs no QEMU, but receives a disk from `skerry vm import`.
inline constexpr std::string_view kVmImportAnnotation = "vm.skerry.io/import";

}  // namespace skerry::api::runtime_classes
