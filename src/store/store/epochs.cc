#include "store/store/epochs.h"

#include <algorithm>

#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "store/store/snapshot_edits.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::store {
namespace {

constexpr size_t kMostEpochs = 128;
constexpr uint64_t kEpochIds = 1'000'000'000'000;  // An observation must fit into a label value.

std::vector<int64_t> dotted_numbers(std::string_view text) {
  std::vector<int64_t> numbers;
  for (const std::string_view part : split(text, '.')) {
    numbers.push_back(parse_int(part).value_or(-1));
    if (numbers.back() < 0) return {};
  }
  return numbers;
}

}  // namespace

Epochs parse_epochs(std::string_view text) {
  Epochs epochs;
  for (const std::string_view item : split(text, ' ')) {
    const std::vector<int64_t> numbers = dotted_numbers(item);
    if (numbers.size() < 3) return {};
    epochs.push_back({numbers[0], numbers[1], numbers[2], numbers.size() > 3 ? numbers[3] : 0});
  }
  return epochs;
}

std::optional<Observation> parse_observation(std::string_view text) {
  const std::vector<int64_t> numbers = dotted_numbers(text);
  if (numbers.size() != 4) return std::nullopt;
  return Observation{numbers[0], numbers[1], numbers[2], numbers[3]};
}

std::string with_new_epoch(Epochs epochs, int64_t last_write, int64_t start, int64_t origin) {
  if (epochs.size() >= kMostEpochs) epochs.erase(epochs.begin());
  epochs.push_back({static_cast<int64_t>(SystemRandom().below(kEpochIds)), last_write, start, origin});
  std::string text;
  for (const Epoch& epoch : epochs)
    text += std::to_string(epoch.id) + "." + std::to_string(epoch.last_write) + "." + std::to_string(epoch.start) +
            "." + std::to_string(epoch.origin) + " ";
  text.pop_back();
  return text;
}

bool contradicts(const Epochs& epochs, const Observation& seen) {
  if (epochs.empty()) return false;
  const auto own = std::ranges::find(epochs, seen.epoch_id, &Epoch::id);
  if (own == epochs.end()) return epochs.size() < kMostEpochs || seen.epoch_start >= epochs.front().start;
  return std::any_of(own + 1, epochs.end(), [&](const Epoch& later) {
    return seen.revision > later.start || (seen.last_write > later.last_write && seen.last_write <= later.start);
  });
}

bool was_restored_since(const Epochs& epochs, const Observation& seen) {
  const int64_t newest_seen = std::max({seen.epoch_start, seen.revision, seen.last_write});
  // What came before a full list is unknown. A shorter one may follow the restore of a snapshot without epochs.
  Epoch previous = epochs.size() < kMostEpochs ? Epoch() : epochs.front();
  for (const Epoch& epoch : epochs) {
    if (epoch.start - epoch.last_write >= kRestoreJump && epoch.start > newest_seen) return true;
    // The restored store was written to before this epoch began, for example by an earlier version.
    if (epoch.origin != previous.origin && epoch.last_write - previous.start >= kRestoreJump &&
        epoch.last_write > newest_seen)
      return true;
    previous = epoch;
  }
  return false;
}

bool is_still_lost(const Epochs& epochs, const Observation& seen, int64_t lacking_id) {
  const auto has = [&](int64_t id) { return std::ranges::find(epochs, id, &Epoch::id) != epochs.end(); };
  return has(lacking_id) || !has(seen.epoch_id);
}

Result<Epochs> epochs_of(Store& store) {
  const Result<Value> stored = store.get(kEpochsKey);
  if (!stored && stored.error().is(Reason::kNotFound)) return Epochs();
  if (!stored) return stored.error();
  if (!stored->value) return internal_error("the datastore's epochs cannot be read");
  return parse_epochs(*stored->value);
}

Result<Epochs> epochs_in_file(const std::string& path) {
  auto db = TRY(Database::open(path, SQLITE_OPEN_READONLY));
  auto row = TRY(Statement::prepare(db, "SELECT value, sum FROM log WHERE key=?1 ORDER BY id DESC LIMIT 1"));
  if (!TRY(row.bind(1, std::string_view(kEpochsKey)).step())) return Epochs();
  const Bytes value = TRY(checked_value(path, kEpochsKey, false, row.blob(0), row.integer_or_null(1)));
  return parse_epochs(*value);
}

Result<int64_t> last_complete_write(const std::string& path) {
  auto db = TRY(Database::open(path, SQLITE_OPEN_READONLY));
  return revision_of(
      TRY(db.number("SELECT ifnull((SELECT value FROM meta WHERE name='before_flush'), (SELECT max(id) FROM log))")));
}

Status begin_epoch(Store& store, const std::string& path, bool accept_loss) {
  const int64_t last_write = TRY(kept_revisions(path)).newest, start = store.revision();
  // A server that keeps failing to start must not push all other epochs out of the list.
  if (const Result<Value> stored = store.get(kEpochsKey); stored && stored->revision == start) return {};
  const Result<Epochs> epochs = epochs_of(store);
  if (!epochs && !accept_loss) return epochs.error();
  auto db = TRY(Database::open(path, SQLITE_OPEN_READONLY));
  const int64_t origin = TRY(db.number("SELECT value FROM meta WHERE name='bound'"));
  Transaction transaction;
  transaction.deletes = true;  // A full store accepts it too.
  transaction.operations.push_back({Operation::Kind::kPut, kEpochsKey,
                                    make_bytes(with_new_epoch(epochs.value_or(Epochs()), last_write, start, origin))});
  TRY(store.commit(std::move(transaction)));
  return {};
}

}  // namespace skerry::store
