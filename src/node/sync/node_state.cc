#include "node/sync/node_state.h"

#include <algorithm>
#include <cassert>

#include "lib/base/bytes.h"
#include "node/sync/mirror_store.h"

namespace skerry::agent {
namespace {

void put_state_entry(MirrorStore& store, const std::string& key, std::optional<std::string> value,
                     milliseconds within) {
  assert(std::ranges::any_of(state_keys::kAll, [&](const char* space) { return key.starts_with(space); }) &&
         "declare the key space in state_keys.h");
  store.put(NodeState::kTable, key, value ? make_bytes(std::move(*value)) : nullptr, within);
}

}  // namespace

Result<std::optional<std::string>> NodeState::read(const std::string& key) const {
  return TRY(store_.read(kTable, key)).transform([](const Bytes& value) { return *value; });
}

std::optional<std::string> NodeState::get(const std::string& key) const { return read(key).value_or(std::nullopt); }

NodeState::Entries NodeState::list(const std::string& prefix) const {
  Entries entries;
  const auto add = [&](const std::string& key, std::string value) { entries.emplace_back(key, std::move(value)); };
  store_.for_each(kTable, add, prefix);
  return entries;
}

void NodeState::put(const std::string& key, std::optional<std::string> value) {
  put_state_entry(store_, key, std::move(value), MirrorStore::kSoon);
}

void NodeState::put_deferred(const std::string& key, std::optional<std::string> value) {
  put_state_entry(store_, key, std::move(value), MirrorStore::kWithOthers);
}

void NodeState::flush() { store_.flush(); }
Status NodeState::sync() { return store_.sync(); }
void NodeState::sync_soon() { store_.sync_soon(); }

}  // namespace skerry::agent
