#include "node/vm/qemu_command.h"

#include <algorithm>
#include <cassert>
#include <cctype>

#include "lib/json/json.h"
#include "lib/os/files.h"

namespace skerry::vm {
namespace {

constexpr int kSataPorts = 6, kIdePorts = 4, kMostDisks = 16;
constexpr size_t kLongestSerial = 20;
// All qcow2 files of a machine share this, which maps 128 GiB. By default each takes up to 32 MiB.
constexpr int kQcow2CacheBytes = 16 << 20;

// The code and the template of the variables, where Debian, Fedora, Arch, SUSE and QEMU itself install them.
constexpr std::pair<const char*, const char*> kX86Firmware[] = {
    {"/usr/share/OVMF/OVMF_CODE_4M.fd", "/usr/share/OVMF/OVMF_VARS_4M.fd"},
    {"/usr/share/OVMF/OVMF_CODE.fd", "/usr/share/OVMF/OVMF_VARS.fd"},
    {"/usr/share/edk2/ovmf/OVMF_CODE.fd", "/usr/share/edk2/ovmf/OVMF_VARS.fd"},
    {"/usr/share/edk2/x64/OVMF_CODE.4m.fd", "/usr/share/edk2/x64/OVMF_VARS.4m.fd"},
    {"/usr/share/qemu/ovmf-x86_64-4m-code.bin", "/usr/share/qemu/ovmf-x86_64-4m-vars.bin"},
    {"/usr/share/qemu/edk2-x86_64-code.fd", "/usr/share/qemu/edk2-i386-vars.fd"}};
// The flash images for arm64 are padded to 64 MiB each, which QEMU would keep in memory.
constexpr const char* kArmFirmware[] = {"/usr/share/qemu-efi-aarch64/QEMU_EFI.fd",
                                        "/usr/share/edk2/aarch64/QEMU_EFI.fd", "/usr/share/AAVMF/QEMU_EFI.fd"};

void add(Arguments& arguments, const char* option, std::string value) {
  arguments.emplace_back(option);
  arguments.push_back(std::move(value));
}

const char* nic_device(Nic nic) {
  if (nic == Nic::kE1000) return "e1000";
  if (nic == Nic::kE1000e) return "e1000e";
  return nic == Nic::kRtl8139 ? "rtl8139" : "virtio-net-pci";
}

std::string safe_serial(std::string serial) {
  std::erase_if(serial, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-' && c != '_'; });
  return serial.substr(0, kLongestSerial);
}

// The format is always named, and so is the backing node, so QEMU neither probes nor follows a name in the image.
Json block_node(Arguments& arguments, const DiskFile& file, int cache_bytes) {
  const std::string fd = std::to_string(file.fd);
  add(arguments, "-add-fd", "fd=" + fd + ",set=" + fd);
  Json node = {{"driver", file.format == DiskFormat::kQcow2 ? "qcow2" : "raw"},
               {"read-only", file.read_only},
               {"discard", "unmap"},
               {"cache", {{"direct", file.direct}}},
               {"file", {{"driver", file.is_block_device ? "host_device" : "file"}, {"filename", "/dev/fdset/" + fd}}}};
  if (file.format != DiskFormat::kQcow2) return node;
  node["backing"] = nullptr;
  node["l2-cache-size"] = cache_bytes;
  return node;
}

int cache_bytes_per_qcow2(const std::vector<AttachedDisk>& disks) {
  int files = 0;
  for (const AttachedDisk& disk : disks)
    files += (disk.file.format == DiskFormat::kQcow2 ? 1 : 0) + (disk.overlay_fd >= 0 ? 1 : 0);
  return kQcow2CacheBytes / std::max(files, 1);
}

// Hands out the ports of the controllers, and adds a controller when it is first needed.
class Controllers {
 public:
  explicit Controllers(Arguments& arguments) : arguments_(arguments) {}

  Result<std::string> device(DiskBus bus, bool is_cd) {
    const std::string kind = is_cd ? "-cd" : "-hd";
    if (bus == DiskBus::kVirtio) return std::string("virtio-blk-pci");
    if (bus == DiskBus::kScsi) {
      if (scsi_ == 0) add(arguments_, "-device", "virtio-scsi-pci,id=scsi");
      return "scsi" + kind + ",bus=scsi.0,scsi-id=" + std::to_string(scsi_++);
    }
    if (bus == DiskBus::kSata) {
      if (sata_ == kSataPorts) return too_many("sata disks", kSataPorts);
      if (sata_ == 0) add(arguments_, "-device", "ich9-ahci,id=sata");
      return "ide" + kind + ",bus=sata." + std::to_string(sata_++);
    }
    if (ide_ == kIdePorts) return too_many("ide disks", kIdePorts);
    const int port = ide_++;
    return "ide" + kind + ",bus=ide." + std::to_string(port / 2) + ",unit=" + std::to_string(port % 2);
  }

  static Error too_many(const std::string& disks, int most) {
    return {Reason::kInvalid,
            "a machine can have " + std::to_string(most) + " " + disks + ", including CDs and the cloud-init data"};
  }

 private:
  Arguments& arguments_;
  int scsi_ = 0, sata_ = 0, ide_ = 0;
};

}  // namespace

Result<Arguments> firmware_arguments(const Settings& settings) {
  if (settings.firmware == Firmware::kBios) return Arguments{};
  if (settings.board == Board::kArmVirt) {
    for (const char* path : kArmFirmware)
      if (os::exists(path)) return Arguments{"-bios", path};
    return Error(Reason::kInvalid,
                 "this node has no UEFI firmware. Install the package qemu-efi-aarch64 or edk2-aarch64");
  }
  const std::string flash = "if=pflash,format=raw,";
  for (const auto& [code, variables] : kX86Firmware)
    if (os::exists(code) && os::exists(variables))
      return Arguments{"-drive", flash + "readonly=on,file=" + code, "-drive", flash + "snapshot=on,file=" + variables};
  return Error(Reason::kInvalid, "this node has no UEFI firmware. Install the package ovmf or edk2-ovmf");
}

Arguments machine_arguments(const Settings& s) {
  assert(s.accelerator != Accelerator::kAny);
  const bool is_arm = s.board == Board::kArmVirt, has_kvm = s.accelerator == Accelerator::kKvm;
  Arguments a = {"-nodefaults", "-no-user-config"};
  add(a, "-sandbox", "on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny");
  add(a, "-machine", is_arm ? "virt,gic-version=max" : s.board == Board::kPc ? "pc" : "q35");
  // With a thread for each CPU, QEMU can run code that the guest has since patched, which crashes Linux.
  add(a, "-accel", has_kvm ? "kvm" : "tcg,thread=single,tb-size=32");
  add(a, "-cpu", has_kvm ? "host" : is_arm ? "cortex-a72" : "max");
  // Desktop editions of Windows use only one or two sockets.
  add(a, "-smp", std::to_string(s.cpus) + ",sockets=1,cores=" + std::to_string(s.cpus));
  add(a, "-m", std::to_string(s.memory_mib) + "M");
  add(a, "-chardev", "stdio,id=console,signal=off");
  add(a, "-serial", "chardev:console");
  add(a, "-netdev", std::string("tap,id=net,script=no,downscript=no,ifname=") + kTapName);
  // Windows and systemd-networkd ignore the MTU in a DHCP lease.
  const std::string mtu = s.nic == Nic::kVirtio && s.mtu > 0 ? ",host_mtu=" + std::to_string(s.mtu) : "";
  add(a, "-device", std::string(nic_device(s.nic)) + ",netdev=net,romfile=,mac=" + s.mac + mtu);
  add(a, "-display", "none");
  add(a, "-vnc", "127.0.0.1:0");
  add(a, "-device", is_arm ? "virtio-gpu-pci" : "VGA");
  add(a, "-device", s.board == Board::kPc ? "piix3-usb-uhci" : "qemu-xhci");
  add(a, "-device", "usb-tablet");
  if (is_arm) add(a, "-device", "usb-kbd");
  add(a, "-device", "virtio-rng-pci");
  add(a, "-device", "virtio-balloon-pci,free-page-reporting=on");
  // A suspended guest would ignore the power button and the network.
  if (!is_arm) add(a, "-global", s.board == Board::kPc ? "PIIX4_PM.disable_s3=1" : "ICH9-LPC.disable_s3=1");
  return a;
}

Result<Arguments> disk_arguments(const std::vector<AttachedDisk>& disks, DiskBus bus, Board board) {
  if (disks.size() > kMostDisks) return Controllers::too_many("disks", kMostDisks);
  Arguments arguments;
  Controllers controllers(arguments);
  const int cache_bytes = cache_bytes_per_qcow2(disks);
  for (size_t i = 0; i < disks.size(); ++i) {
    const AttachedDisk& disk = disks[i];
    const std::string name = "disk" + std::to_string(i);
    Json node = block_node(arguments, disk.file, cache_bytes);
    if (disk.overlay_fd >= 0) {
      Json overlay = block_node(arguments, {.fd = disk.overlay_fd, .format = DiskFormat::kQcow2}, cache_bytes);
      overlay["backing"] = std::move(node);
      node = std::move(overlay);
    }
    node["node-name"] = name;
    add(arguments, "-blockdev", json::dump(node));

    const bool is_cd = disk.file.format == DiskFormat::kIso;
    const DiskBus cd_bus = board == Board::kArmVirt ? DiskBus::kScsi : DiskBus::kSata;
    std::string device = TRY(controllers.device(is_cd && bus == DiskBus::kVirtio ? cd_bus : bus, is_cd));
    // By default, a full volume would pause the machine, and nobody would resume it.
    device += ",drive=" + name + ",werror=report,rerror=report,serial=" + safe_serial(disk.serial);
    // An empty boot disk falls through to an installation CD.
    if (i == 0 || is_cd) device += ",bootindex=" + std::to_string(i + 1);
    add(arguments, "-device", std::move(device));
  }
  return arguments;
}

Arguments monitor_arguments(int socket) {
  return {"-S", "-chardev", "socket,id=monitor,fd=" + std::to_string(socket), "-mon", "chardev=monitor,mode=control"};
}

}  // namespace skerry::vm
