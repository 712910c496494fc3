#include "store/replicated/reseal_log.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "lib/os/files.h"
#include "store/raft/log_files.h"
#include "store/raft/node.h"
#include "store/replicated/message.h"

namespace skerry::replica {
namespace {

// Marks a log whose files have no replaced or truncated entries, which cannot be checked.
constexpr char kRewrittenMark[] = "/rewritten";

// Returns `entry` itself if nothing in it is stale.
Result<Bytes> reseal_entry(const Bytes& entry, const store::Cipher& cipher) {
  Message message = TRY(decode(*entry));
  const std::vector<std::string> prefixes = cipher.prefixes();
  bool changed = false;
  for (store::Decided& step : message.steps)
    for (size_t i = 0; i < step.written.size(); ++i) {
      store::Operation& operation = step.transaction.operations[i];
      const auto covers = [&](const std::string& prefix) { return operation.key.starts_with(prefix); };
      Bytes& written = step.written[i];
      if (!written || std::ranges::none_of(prefixes, covers) || !cipher.is_stale(operation.key, *written)) continue;
      const Result<Bytes> value = cipher.open(operation.key, written);
      if (!value) continue;
      operation.value = *value;
      written = TRY(cipher.seal(operation.key, *value));
      changed = true;
    }
  return changed ? encode(message) : entry;
}

Result<bool> needs_reseal(const std::string& dir, const store::Cipher& cipher) {
  if (!os::exists(dir + kRewrittenMark)) return true;
  raft::LogFiles files(dir, 0);
  const raft::Log entries = TRY(files.load());
  for (uint64_t index = entries.base() + 1; index <= entries.last(); ++index) {
    if (entries.at(index).type != raft::LogEntry::Type::kCommand) continue;
    const Bytes entry = TRY(files.read(entries.at(index).place));
    if (TRY(reseal_entry(entry, cipher)) != entry) return true;
  }
  return false;
}

Status replace_with_resealed(const std::string& dir, const std::string& draft, const store::Cipher& cipher) {
  TRY(raft::copy_log(dir, draft, [&](const Bytes& entry) { return reseal_entry(entry, cipher); }));
  TRY(os::write_file_atomic(draft + kRewrittenMark, "", 0600));
  if (::renameat2(AT_FDCWD, draft.c_str(), AT_FDCWD, dir.c_str(), RENAME_EXCHANGE) != 0)
    return errno_error("replace " + dir, errno);
  return os::sync_directory(dir + "/..");
}

}  // namespace

Status reseal_log(const std::string& dir, const store::Cipher& cipher) {
  const std::string draft = dir.substr(0, dir.rfind('/')) + "/reseal.tmp";
  TRY(os::remove_tree(draft));
  if (!TRY(needs_reseal(dir, cipher))) return {};
  Status replaced = replace_with_resealed(dir, draft, cipher);
  TRY(os::remove_tree(draft));
  return replaced;
}

}  // namespace skerry::replica
