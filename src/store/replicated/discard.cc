#include "store/replicated/discard.h"

#include <algorithm>

#include "lib/base/disk_info.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/checked_file.h"
#include "lib/os/files.h"
#include "store/replicated/message.h"
#include "store/store/epochs.h"
#include "store/store/reseal_set_aside.h"
#include "store/store/snapshots.h"

namespace skerry::replica {
namespace {

constexpr char kWriteListEnding[] = ".writes", kPlainWrite[] = "put ", kListedKeys[] = "keys ";

struct DiscardVerdict {
  bool lacks_committed = false, needs_store = false;
  std::string write_list;
  std::vector<std::string> unconfirmed_keys;
  int64_t last_write = 0;
};

std::string discard_draft(const Options& options) { return options.store.path + ".discard"; }

Result<Message> message_in(const raft::Entry& entry) {
  if (!entry.data) return Message();
  return decode(*entry.data);
}

std::string unconfirmed_write_note(const std::string& file) {
  const bool has_keys = file.ends_with(kWriteListEnding) && os::read_file(file).value_or("").starts_with(kListedKeys);
  return file +
         " has writes that were under way in an outage, and that the cluster lacks. "
         "They can have been acknowledged only if a server was put back from a disk image. " +
         (file.ends_with(kWriteListEnding) ? "In that case repeat them"
                                           : "In that case `skerry snapshot restore` accepts the file, but discards "
                                             "all later writes and removes the other servers") +
         "; otherwise delete the file" +
         (has_keys ? ". It names the encrypted objects, which you have to apply again from their source. It also has "
                     "the encryption keys, so protect it like a Secret"
                   : "");
}

void list_writes(const store::Decided& step, DiscardVerdict& verdict) {
  for (size_t i = 0; i < step.transaction.operations.size(); ++i) {
    const store::Operation& operation = step.transaction.operations[i];
    verdict.unconfirmed_keys.push_back(operation.key);
    if (operation.kind == store::Operation::Kind::kDelete) {
      verdict.write_list += "delete " + operation.key + "\n";
    } else if (operation.value) {
      verdict.write_list += kPlainWrite + operation.key + " " + *operation.value + "\n";
    } else {
      verdict.write_list += "encrypted " + operation.key + " " + base64_encode(*step.written[i]) + "\n";
      verdict.needs_store = true;  // A key rotation rewrites stores, but not the list.
    }
  }
}

Result<DiscardVerdict> judge_discard(const Options& options, store::Copy& copy, const raft::Discard& discard) {
  DiscardVerdict verdict;
  store::Epochs own, leaders;
  if (!discard.snapshot.empty()) {
    leaders = TRY(store::epochs_in_file(discard.snapshot));
    own = TRY(store::epochs_of(copy));
    verdict.last_write = TRY(store::last_complete_write(options.store.path));
  }
  const auto snapshot_lacks_it = [&] {
    return !own.empty() &&
           store::contradicts(leaders, {own.back().id, own.back().start, verdict.last_write, verdict.last_write});
  };
  verdict.lacks_committed = snapshot_lacks_it();
  for (const raft::Entry& entry : discard.unapplied) {
    const Message message = TRY(message_in(entry));
    for (const store::Value& value : message.values)
      if (value.key == store::kEpochsKey) own = store::parse_epochs(*value.value);
    if (message.steps.empty()) continue;
    verdict.last_write = message.steps.back().revision;
    if (discard.snapshot.empty() ? entry.index < discard.first : !snapshot_lacks_it()) continue;
    verdict.lacks_committed |= entry.index <= discard.committed;
    for (const store::Decided& step : message.steps) list_writes(step, verdict);
  }
  return verdict;
}

Status apply_to_draft(const store::SqliteOptions& draft, const std::vector<raft::Entry>& entries) {
  const SystemClock clock;
  const auto copy = TRY(store::open_copy(draft, clock));
  for (const raft::Entry& entry : entries) {
    Message message = TRY(message_in(entry));
    if (!message.steps.empty() && entry.index > copy->applied().index)
      TRY(copy->apply(message.steps, entry.term, entry.index));
  }
  return {};
}

Status save_with_entries(const Options& options, store::Copy& copy, const std::vector<raft::Entry>& entries,
                         const std::string& to) {
  // The copies must leave space for installing a snapshot.
  if (static_cast<int64_t>(TRY(disk_info(options.store.path)).available) <= 4 * copy.stats().bytes_on_disk)
    return Error(Reason::kServiceUnavailable, "the disk has too little free space");
  store::SqliteOptions draft = options.store;
  if (!entries.empty()) {
    remove_discard_draft(options);
    TRY(os::make_dirs(discard_draft(options), 0700));
    draft.path = discard_draft(options) + "/state.db";
    TRY(store::save_snapshot(options.store.path, draft.path, {}));
    TRY(apply_to_draft(draft, entries));
  }
  TRY(store::save_snapshot(draft.path, to, {}));
  return {};
}

// The line of the list that keeps its encrypted values readable after a key rotation. Empty if the user has the keys.
Result<std::string> encryption_keys_line(const std::string& store_path) {
  const std::string file = store_path.substr(0, store_path.rfind('/') + 1) + "encryption-config.json";
  if (!os::exists(file)) return std::string();
  const std::string keys = TRY(os::read_checked(file));
  return kListedKeys + base64_encode(keys) + "\n";
}

}  // namespace

Result<bool> keep_discarded_writes(const Options& options, store::Copy& copy, const raft::Discard& discard) {
  if (copy.applied().index == 0) return true;
  DiscardVerdict verdict = TRY(judge_discard(options, copy, discard));
  if (verdict.lacks_committed) return false;
  if (options.replaced_store.empty()) return true;
  const std::string unconfirmed = options.store.path + store::kUnconfirmedSuffix + std::to_string(verdict.last_write);
  // A snapshot may lack writes without showing it, because leaders of earlier versions record no epochs.
  if (verdict.needs_store || !discard.snapshot.empty()) {
    const std::string file = verdict.needs_store ? unconfirmed : options.replaced_store;
    const Status saved = save_with_entries(options, copy, discard.unapplied, file);
    remove_discard_draft(options);
    if (saved && verdict.needs_store) {
      LOG_WARN("store", unconfirmed_write_note(file));
    } else if (saved) {
      LOG_INFO("store", "the data that the leader replaces stays in " << file);
    } else {
      LOG_WARN("store", "cannot keep the data that the leader replaces in " << file << ": " << saved.error().message);
      if (verdict.needs_store) verdict.write_list.insert(0, TRY(encryption_keys_line(options.store.path)));
    }
  }
  if (!verdict.write_list.empty()) {
    const std::string file = unconfirmed + kWriteListEnding;
    TRY(os::write_file_atomic(file, verdict.write_list, 0600));
    LOG_WARN("store", "the leader lacks this server's unconfirmed writes to " << join(verdict.unconfirmed_keys, ", "));
    LOG_WARN("store", unconfirmed_write_note(file));
  }
  return true;
}

void remove_discard_draft(const Options& options) { (void)os::remove_tree(discard_draft(options)); }

std::vector<std::string> unconfirmed_write_notes(const std::string& path) {
  const std::string directory = path.substr(0, path.rfind('/') + 1), prefix = path + store::kUnconfirmedSuffix;
  std::vector<std::string> notes;
  for (const std::string& name : os::list_directory(directory + ".").value_or(std::vector<std::string>()))
    if (const std::string file = directory + name;
        file.starts_with(prefix) && (file.ends_with(kWriteListEnding) || store::is_set_aside_store(path, file)))
      notes.push_back(unconfirmed_write_note(file));
  return notes;
}

bool lists_plaintext_writes(const std::string& file, const store::Cipher& cipher) {
  if (!file.ends_with(kWriteListEnding)) return false;
  const auto text = os::read_file(file);
  return !text || text->starts_with(kListedKeys) ||
         std::ranges::any_of(cipher.prefixes(), [&](const std::string& prefix) {
           return text->find(kPlainWrite + prefix) != std::string::npos;
         });
}

}  // namespace skerry::replica
