// The record in a folder and behind a process, as a server reaches them.
#include "store/raft/witness/place.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <openssl/hmac.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>

#include "lib/base/hash.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/socket_address.h"
#include "store/raft/witness/errands.h"
#include "store/raft/witness/forms.h"
#include "store/raft/witness/record_file.h"
#include "store/raft/witness/service.h"

namespace skerry::raft::witness {
namespace {

constexpr uint64_t kShop = 77;
constexpr MemberId kLeft = 1, kRight = 2, kThird = 3;

struct Share {
  std::string folder = "/tmp/skerry-test-witness-XXXXXX";
  Share() { REQUIRE(::mkdtemp(folder.data())); }
  ~Share() { (void)os::remove_tree(folder); }
  std::string path() const { return record_path(folder, kThird); }
  std::string bytes() const { return *os::read_file(path()); }
  void put(const std::string& bytes) const {
    REQUIRE(os::write_file_atomic(path(), bytes, 0600, os::Durability::kProcess));
  }
};

struct Process : Share {
  Service service = *Service::listen(folder, "secret", {}, 0);
  std::atomic<bool> stop = false;
  Thread thread{"witness", [this] {
                  while (!stop) service.serve(milliseconds(10));
                }};
  ~Process() { stop = true; }
  std::string address() const { return "127.0.0.1:" + std::to_string(service.port()); }
  os::Fd call(uint32_t machine = 1) const {
    const os::SocketAddress to(IpAddress::v4(0x7f000001), service.port()), from(IpAddress::v4(0x7f000000 + machine), 0);
    os::Fd socket(::socket(AF_INET, SOCK_STREAM, 0));
    REQUIRE(::bind(socket.get(), from.get(), from.size()) == 0);
    REQUIRE(::connect(socket.get(), to.get(), to.size()) == 0);
    return socket;
  }
};

Member created(const std::string& address, const std::string& token = "") {
  const Member witness = *describe(kThird, "witness", address, token);
  REQUIRE(create(witness, kShop));
  return witness;
}
Result<Answer> vote(const Member& witness, MemberId from, uint64_t term, Era era = {}) {
  return ask(witness, {Ask::kVote, kShop, kThird, from, term, era});
}
bool fails_with(const Result<Answer>& answer, std::string_view words) {
  return !answer && answer.error().message.find(words) != std::string::npos;
}

TEST_CASE("witness: a folder and a process answer alike, and remember") {
  const Share share;
  const Process process;
  for (const Member& witness : {created(share.folder), created(process.address(), "secret")}) {
    CHECK(vote(witness, kLeft, 2)->granted);
    CHECK(!vote(witness, kRight, 2)->granted);
    CHECK(ask(witness, {Ask::kAlone, kShop, kThird, kLeft, 2, {2, 5}})->granted);
    CHECK(*vote(witness, kRight, 9, {2, 5}) == Answer{false, {2, kLeft, {2, 5}, kLeft}});
    CHECK(vote(witness, kRight, 3, {2, 6})->granted);
    CHECK(!create(witness, kShop));
    CHECK(fails_with(ask(witness, {Ask::kVote, kShop + 1, kThird, kLeft, 9, {9, 9}}), "another cluster"));
  }
}

TEST_CASE("witness: looks, trial votes and refusals write nothing") {
  const Share share;
  const Member witness = created(share.folder);
  REQUIRE(vote(witness, kLeft, 2));
  const std::string before = share.bytes();
  CHECK(ask(witness, {Ask::kLook, kShop, kThird, kRight, 0, {}}));
  CHECK(ask(witness, {Ask::kPreVote, kShop, kThird, kRight, 3, {}})->granted);
  CHECK(!vote(witness, kRight, 2)->granted);
  CHECK(share.bytes() == before);
}

TEST_CASE("witness: a record that is missing, emptied or damaged is no new witness") {
  const Share share;
  const Member witness = created(share.folder);
  for (const std::string& left : {std::string(), std::string(8192, '\0'), std::string("hello")}) {
    share.put(left);
    CHECK(fails_with(vote(witness, kLeft, 2), "empty or damaged"));
  }
  REQUIRE(os::remove_file(share.path()));
  CHECK(fails_with(vote(witness, kLeft, 2), "is missing"));
  CHECK(!os::exists(share.path()));
}

TEST_CASE("witness: a write torn at any byte leaves the old or the new; a copy that rots takes back nothing") {
  const Share share;
  const Member witness = created(share.folder);
  REQUIRE(vote(witness, kLeft, 2));
  const std::string before = share.bytes();
  REQUIRE(vote(witness, kRight, 3));
  const std::string after = share.bytes();
  auto term = [&] { return ask(witness, {Ask::kLook, kShop, kThird, kLeft, 0, {}})->record.term; };
  for (const size_t copy : {0, 4096})
    for (size_t n = 0; n < kCopyBytes; ++n) {
      share.put(std::string(before).replace(copy, n, after, copy, n));
      CHECK(term() >= 2);
      std::string rotten = after;
      rotten[copy + n] ^= 4;
      share.put(rotten);
      CHECK(term() == 3);
    }
  // The writer died between the copies: whoever is answered from the new one has it in both.
  share.put(std::string(before).replace(0, kCopyBytes, after, 0, kCopyBytes));
  CHECK(vote(witness, kRight, 3)->granted);
  share.put(share.bytes().replace(0, 4, "rust"));
  CHECK(term() == 3);
}

TEST_CASE("witness: of two who ask at once one gets the vote") {
  const Share share;
  const Member witness = created(share.folder);
  for (uint64_t term = 1; term <= 20; ++term) {
    std::atomic<int> granted = 0;
    auto stand = [&](MemberId who) {
      return Thread("candidate", [&, who] {
        auto answer = vote(witness, who, term);
        while (!answer && answer.error().is(Reason::kTimeout)) answer = vote(witness, who, term);
        granted += answer && answer->granted;
      });
    };
    { const Thread left = stand(kLeft), right = stand(kRight); }
    CHECK(granted == 1);
  }
}

TEST_CASE("witness: a lock that is held is waited for, not broken, and ends with its holder") {
  const Share share;
  const Member witness = created(share.folder);
  os::Fd holder(::open(share.path().c_str(), O_RDWR));
  struct flock all {};
  all.l_type = F_WRLCK;
  REQUIRE(::fcntl(holder.get(), F_OFD_SETLK, &all) == 0);
  CHECK(fails_with(vote(witness, kLeft, 2), "is still locked"));
  holder.reset();
  CHECK(vote(witness, kLeft, 2)->granted);
}

TEST_CASE("witness: shares whose locks stay on one machine are refused") {
  auto accepted = [](const std::string& type, const std::string& options, const std::string& folder = "/mnt/nas/w") {
    return check_locks_are_shared(folder, {{"/", "/", "ext4", "", "rw"}, {"/", "/mnt/nas", type, "", options}})
        .has_value();
  };
  CHECK(accepted("nfs4", "rw,vers=4.2,hard,local_lock=none"));
  CHECK(accepted("cifs", "rw,cache=strict"));
  CHECK(!accepted("nfs", "rw,vers=3,nolock,local_lock=all"));
  CHECK(!accepted("nfs4", "rw,local_lock=posix", "/mnt/nas"));
  CHECK(!accepted("cifs", "rw,nobrl"));
  CHECK(!accepted("fuse.sshfs", "rw"));
  CHECK(accepted("fuse.sshfs", "rw", "/mnt/nasty"));
}

TEST_CASE("witness: a mount that an earlier release has accepted keeps working, but is not advisable") {
  for (const auto& [type, options] : {std::pair("virtiofs", "rw"), {"cifs", "rw,cache=strict,nostrictsync"}}) {
    const std::vector<os::MountEntry> mounts{{"/", "/mnt/nas", type, "", options}};
    CHECK(check_locks_are_shared("/mnt/nas/w", mounts));
    CHECK_FALSE(check_mount_is_advisable("/mnt/nas/w", mounts));
  }
  CHECK(check_mount_is_advisable("/mnt/nas/w", {{"/", "/mnt/nas", "cifs", "", "rw,cache=strict"}}));
}

TEST_CASE("witness: a seal is OpenSSL's HMAC, with keys of any length") {
  for (const size_t size : {1, 32, 64, 65, 200}) {
    const std::string key(size, 'k'), text(3 * size, 't');
    std::string expected(kSealBytes, '\0');
    HMAC(EVP_sha256(), key.data(), static_cast<int>(size), unsigned_bytes(text), text.size(),
         reinterpret_cast<unsigned char*>(expected.data()), nullptr);
    CHECK(seal(key, text) == expected);
  }
}

TEST_CASE("witness: addresses") {
  CHECK(describe(1, "w", "10.0.0.3", "t")->address == "10.0.0.3:6445");
  CHECK(describe(1, "w", "[fd00::3]:7", "t")->address == "[fd00::3]:7");
  CHECK(describe(1, "w", "/mnt//nas/", "")->address == "/mnt/nas");
  for (const char* bad : {"", "mnt/nas", "https://box", "box:0", "box:65536", "me@box"})
    CHECK(!describe(1, "w", bad, "t"));
  CHECK(!describe(1, "w", "box", ""));
  const Member witness = *describe(1, "w", "box", "the token");
  CHECK(witness.details.find("the token") == std::string::npos);
  CHECK(subterm_of(in_next_subterm(in_next_subterm(witness))) == 2);
  CHECK(in_next_subterm(witness).details.substr(8) == witness.details.substr(8));
}

TEST_CASE("witness: the process heeds nobody without the key, no other record's key, and nothing that is repeated") {
  const Process process;
  const Member witness = created(process.address(), "secret");
  const std::string before = process.bytes();
  CHECK(fails_with(vote(*describe(kThird, "w", process.address(), "guess"), kLeft, 2), "token does not match"));
  CHECK(fails_with(vote(*describe(kThird + 1, "w", process.address(), "secret"), kLeft, 2), "token does not match"));

  auto greeting = [](const os::Fd& socket) {
    std::string bytes(32, '\0');
    REQUIRE(::recv(socket.get(), bytes.data(), bytes.size(), MSG_WAITALL) == 32);
    return bytes;
  };
  auto say = [](const os::Fd& socket, const std::string& bytes) {
    REQUIRE(os::write_all(socket.get(), bytes));
    char answer[512];
    REQUIRE(::recv(socket.get(), answer, sizeof answer, MSG_WAITALL) > 0);
  };
  const os::Fd first = process.call(), second = process.call();
  std::string overheard = encode_request({Ask::kVote, kShop, kThird, kLeft, 2, {}}) + std::string(16, 'n');
  overheard += seal(key_for("secret", kThird), greeting(first) + overheard);
  greeting(second);
  say(second, overheard);
  CHECK(process.bytes() == before);
  say(first, overheard);
  CHECK(process.bytes() != before);
}

TEST_CASE("witness: strangers who connect and say nothing keep nobody out") {
  const Process process;
  const Member witness = created(process.address(), "secret");
  const MonoTime patient_until = SystemClock().mono() + seconds(5);
  const os::Fd far_away = process.call(2);
  std::vector<os::Fd> strangers;
  for (int i = 0; i < 300; ++i) strangers.push_back(process.call());
  CHECK(vote(witness, kLeft, 2));
  char greeting[32];
  REQUIRE(::recv(far_away.get(), greeting, sizeof greeting, MSG_WAITALL) == 32);
  const bool is_open = ::recv(far_away.get(), greeting, 1, MSG_DONTWAIT) < 0;
  CHECK((is_open || SystemClock().mono() >= patient_until));
}

TEST_CASE("witness: a share that hangs holds up neither who asks nor the end") {
  const auto hangs = std::make_shared<Awaited<int>>(0);
  {
    Errands errands(
        [hangs](const Request&) {
          hangs->store(1);
          hangs->wait(1);
          return Answer{};
        },
        {}, seconds(5), [] {});
    hangs->wait(0);
    errands.send({Ask::kVote, kShop, kThird, kLeft, 2, {}});
    CHECK(!errands.take());
    CHECK(errands.trouble(SystemClock().mono() + seconds(4)) == "it hangs");
  }
  hangs->store(2);
}

}  // namespace
}  // namespace skerry::raft::witness
