// Files that the real tools have made go through DiskSource and DiskSender to the real receiver.
#include "ops/disk_import/sender.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <csignal>

#include "lib/base/random.h"
#include "lib/base/testing/shell.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "node/vm/disk_receiver.h"

namespace skerry::disk_import {
namespace {

// Runs the receiver on a thread, and can flip a bit of one write.
class LocalReceiver final : public Connection {
 public:
  LocalReceiver(const std::string& directory, int damaged_write) : damaged_write_(damaged_write) {
    std::signal(SIGPIPE, SIG_IGN);
    int ends[2];
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0);
    socket_.reset(ends[0]);
    thread_ = Thread("receiver", [fd = ends[1], directory] {
      const os::Fd socket(fd);
      (void)vm::receive_disk_from(fd, fd, directory);
    });
  }

  bool write(std::string_view bytes) override {
    std::string sent(bytes);
    if (++writes_ == damaged_write_) sent.back() ^= 1;
    return os::write_all(socket_.get(), sent).has_value();
  }

  Result<std::string> read(milliseconds timeout) override {
    pollfd readable{socket_.get(), POLLIN, 0};
    if (poll(&readable, 1, static_cast<int>(timeout.count())) <= 0) return std::string();
    char byte = 0;
    if (::read(socket_.get(), &byte, 1) != 1) return internal_error("closed");
    return std::string(1, byte);
  }

 private:
  const int damaged_write_;
  int writes_ = 0;
  Thread thread_;
  os::Fd socket_;  // It is closed before the thread is joined.
};

// disk.raw has 8 MiB: 300 kB of data, written zeros, a hole, and more data before a final hole.
struct ImportFixture {
  ImportFixture() {
    REQUIRE(os::write_file_atomic(files / "data", SeededRandom(1).bytes(300'000)));
    sh("(cat data; head -c 2000000 /dev/zero) >disk.raw; truncate -s 6M disk.raw; seq 20000 >>disk.raw;"
       "truncate -s 8M disk.raw; mkdir volume scratch");
  }

  std::string sh(const std::string& script) const { return test_support::shell_output(script, files.path()); }

  // Returns the error, or an empty text.
  std::string import(const std::string& name, bool replace = true) {
    const Status done = [&]() -> Status {
      const DiskSource source = TRY(DiskSource::open(files / name, files / "scratch", progress));
      LocalReceiver receiver(files / "volume", damaged_write);
      DiskSender sender(receiver, clock);
      TRY(sender.await_greeting());
      TRY(sender.send(source, replace, progress));
      bytes_sent = sender.bytes_sent();
      return commits ? sender.commit() : internal_error("abandoned");
    }();
    CHECK(sh("ls -A scratch; ls -A volume | grep '^\\.' || true") == "");
    return done ? "" : done.error().message;
  }

  void check_imports(const std::string& name) {
    CAPTURE(name);
    REQUIRE(import(name) == "");
    CHECK(sh("qemu-img compare disk.raw volume/disk.img; rm volume/disk.img").ends_with("Images are identical.\n"));
  }

  void check_refuses(const std::string& name, const std::string& cause, bool replace = true) {
    const std::string error = import(name, replace);
    CAPTURE(name);
    CAPTURE(error);
    CHECK(error.find(cause) != std::string::npos);
  }

  const test_support::TempDir files;
  const SystemClock clock;
  const os::Fd null{open("/dev/null", O_WRONLY | O_CLOEXEC)};
  std::atomic<bool> interrupted{false};
  Progress progress{null.get(), clock, interrupted};
  int damaged_write = 0;
  bool commits = true;
  uint64_t bytes_sent = 0;
};

TEST_CASE_FIXTURE(ImportFixture, "disk import: holes and zeros are neither sent nor stored") {
  REQUIRE(import("disk.raw", false) == "");
  CHECK(sh("cmp disk.raw volume/disk.img; stat -c %a volume/disk.img") == "666\n");
  CHECK(bytes_sent < 430'000);
  CHECK(std::stoi(sh("du -k volume/disk.img")) < 1024);
}

TEST_CASE_FIXTURE(ImportFixture, "disk import: the old disk stays unless a replacement arrives whole") {
  sh("echo old >volume/disk.img");
  check_refuses("disk.raw", "already has a disk, disk.img. Pass --replace", false);
  commits = false;
  check_refuses("disk.raw", "abandoned");
  commits = true;
  damaged_write = 2;
  check_refuses("disk.raw", "wrong checksum");
  damaged_write = 0;
  interrupted = true;
  check_refuses("disk.raw", "interrupted");
  interrupted = false;
  CHECK(sh("cat volume/disk.img; mv volume/disk.img volume/till.qcow2") == "old\n");
  check_refuses("disk.raw", "already has a disk, till.qcow2", false);
  sh("mv volume/till.qcow2 volume/TILL.IMG");
  check_refuses("disk.raw", "already has a disk, TILL.IMG", false);
  sh("echo left by a power failure >volume/.disk.img.import");
  check_imports("disk.raw");
}

TEST_CASE_FIXTURE(ImportFixture, "disk import: compressed files are imported, and truncated ones refused") {
  sh("qemu-img convert -O qcow2 disk.raw disk.qcow2; head -c 100000 disk.raw >start; tail -c +100001 disk.raw >rest");
  for (const std::string tool : {"gzip", "zstd", "xz", "bzip2"}) {
    CAPTURE(tool);
    sh("pack() { " + tool + " -1 <$1; }; pack disk.raw >raw; pack disk.qcow2 >qcow2; (pack start; pack rest) >members");
    for (const std::string name : {"raw", "qcow2", "members"}) {
      check_imports(name);
      for (const char* cut : {"-1", "-20000"}) {
        sh("head -c " + std::string(cut) + " " + name + " >cut");
        check_refuses("cut", tool == "xz" || tool == "bzip2" ? tool + " ended with" : "truncated");
      }
    }
  }
}

TEST_CASE_FIXTURE(ImportFixture, "disk import: every kind of qcow2 is imported, and refused when it is truncated") {
  for (const std::string options : {"", "-c", "-o compat=0.10", "-o cluster_size=512", "-o extended_l2=on",
                                    "-o preallocation=metadata", "-c -o compression_type=zstd"}) {
    CAPTURE(options);
    sh("qemu-img convert -O qcow2 " + options +
       " disk.raw disk.qcow2; head -c -600 disk.qcow2 >end; head -c 200000 disk.qcow2 | gzip >middle");
    check_imports("disk.qcow2");
    check_refuses("end", "truncated");
    check_refuses("middle", "truncated");
  }
  sh("qemu-img create -f qcow2 empty.qcow2 1T");
  CHECK(import("empty.qcow2") == "");
}

TEST_CASE_FIXTURE(ImportFixture, "disk import: other formats are converted, whatever their names") {
  const std::string name = "-o a,b=c:nbd:$(d) e";
  for (const std::string format : {"vmdk", "vmdk -o subformat=streamOptimized", "vpc -o force_size",
                                   "vpc -o subformat=fixed,force_size", "vhdx", "vdi", "qcow"}) {
    CAPTURE(format);
    sh("qemu-img convert -O " + format + " disk.raw foreign; zstd -1 <foreign >packed; mv foreign './" + name + "'");
    check_imports(name);
    check_imports("packed");
    // A fixed VHD without its footer is a raw disk.
    sh("head -c 200000 './" + name + "' >cut");
    if (format.find("fixed") == std::string::npos) CHECK(import("cut") != "");
  }
  for (const std::string subformat : {"monolithicFlat", "twoGbMaxExtentFlat", "twoGbMaxExtentSparse"}) {
    CAPTURE(subformat);
    sh("qemu-img convert -O vmdk -o subformat=" + subformat + " disk.raw split.vmdk");
    check_imports("split.vmdk");
    sh("truncate -s -70000 split-*.vmdk");
    check_refuses("split.vmdk", "truncated");
  }
}

TEST_CASE_FIXTURE(ImportFixture, "disk import: files that are no self-contained disk are refused") {
  sh("qemu-img create -f qcow2 -b disk.raw -F raw overlay.qcow2; qemu-img convert -O vmdk disk.raw base.vmdk;"
     "qemu-img create -f vmdk -b base.vmdk -F vmdk overlay.vmdk; tar czf disk.tgz data; : >empty; mkdir other;"
     "qemu-img create -f vmdk -o subformat=monolithicFlat flat.vmdk 1M; sed 's,flat-flat,../&,' flat.vmdk "
     ">other/flat.vmdk");
  check_refuses("overlay.qcow2", "names a backing file, which is not allowed. Make it self-contained");
  check_refuses("overlay.vmdk", "names the backing file base.vmdk");
  check_refuses("other/flat.vmdk", "not a file in its directory");
  check_refuses("disk.tgz", "tar or OVA archive");
  sh("seq 1000 >till.vmx; head -c 3000000 disk.raw | gzip >cut.gz");
  check_refuses("till.vmx", "truncated or not a disk image");
  check_refuses("cut.gz", "truncated or not a disk image");
  check_refuses("empty", "less than one sector");
  check_refuses("other", "not a file or a block device");
  check_refuses("missing", "No such file");
  CHECK(sh("ls -A volume") == "");
}

TEST_CASE_FIXTURE(ImportFixture, "disk import: an ISO image is stored unchanged") {
  sh("printf CD001 | dd of=disk.raw bs=1 seek=32769 conv=notrunc status=none");
  CHECK(DiskSource::open(files / "disk.raw", files / "scratch", progress)->image().format == vm::DiskFormat::kIso);
  check_imports("disk.raw");
}

TEST_CASE_FIXTURE(ImportFixture, "disk import: an image that QEMU has open for writing is refused") {
  Thread writer("writer", [this] {
    sh("qemu-img bench -w -c 1000000000 -d 1 -s 512 -f raw disk.raw >/dev/null & trap \"kill $!\" EXIT;"
       "for i in $(seq 600); do test -e checked && break; sleep 0.1; done");
  });
  // It has its lock once it has overwritten the first sector.
  sh("for i in $(seq 600); do cmp -s -n 512 data disk.raw || break; sleep 0.1; done");
  check_refuses("disk.raw", "QEMU has it open for writing");
  sh(": >checked");
}

TEST_CASE_FIXTURE(ImportFixture, "disk import: a VHD keeps the end that its geometry leaves out") {
  sh("qemu-img convert -O vpc -o subformat=fixed,force_size disk.raw azure.vhd");
  std::string image = os::read_file(files / "azure.vhd", 16 << 20).value();
  const size_t footer = image.size() - 512;
  image.replace(footer + 28, 4, std::string("wa\0\0", 4));        // the creator
  image.replace(footer + 56, 4, std::string("\0\xf0\4\x11", 4));  // 240 cylinders, 4 heads, 17 sectors
  image.replace(footer + 64, 4, 4, '\0');
  uint32_t sum = 0;
  for (const unsigned char byte : std::string_view(image).substr(footer)) sum += byte;
  for (size_t i = 0; i < 4; ++i) image[footer + 64 + i] = static_cast<char>(~sum >> (24 - 8 * i));
  REQUIRE(os::write_file_atomic(files / "azure.vhd", image));
  REQUIRE(import("azure.vhd") == "");
  CHECK(sh("qemu-img info volume/disk.img").contains("(8388608 bytes)"));
}

TEST_CASE_FIXTURE(ImportFixture, "disk import: an image that changes while it is converted is refused") {
  sh("qemu-img convert -O vdi disk.raw disk.vdi");
  // A stand-in for qemu-img that writes to the image first, as its running guest would.
  sh("mkdir bin; printf '#!/bin/sh\\necho more >>%s/disk.vdi\\nexec %s \"$@\"\\n' \"$PWD\" \"$(command -v qemu-img)\" "
     ">bin/qemu-img; chmod +x bin/qemu-img");
  const std::string path = std::getenv("PATH");
  setenv("PATH", (files / "bin" + ":" + path).c_str(), 1);
  const std::string refusal = import("disk.vdi");
  setenv("PATH", path.c_str(), 1);
  CHECK(refusal.contains("changed while it was read"));
}

TEST_CASE_FIXTURE(ImportFixture, "disk import: a file that changes after it was checked is refused") {
  const DiskSource source = DiskSource::open(files / "disk.raw", files / "scratch", progress).value();
  sh("echo more >>disk.raw");
  const Status read = source.read_extents([](uint64_t, std::string_view) { return Status(); });
  REQUIRE_FALSE(read);
  CHECK(read.error().is(Reason::kConflict));
}

}  // namespace
}  // namespace skerry::disk_import
