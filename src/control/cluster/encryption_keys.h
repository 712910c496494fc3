// EncryptionKeys: the keys that a server makes for its Secrets, and what each word of `skerry secrets-encrypt` makes of
// them. Pure.
//
// They are a crypt::Rule: the first key is written with, all are read with; the one without a method stands for values
// that are not encrypted. Keys are counted in their names, so one with a higher number than the first is the next one.
// Old keys stay, as snapshots may need them.
#pragma once

#include <string>

#include "lib/base/random.h"
#include "lib/crypto/keyring.h"

namespace skerry::app {

inline constexpr size_t kKeptKeys = 16;

crypt::Rule first_keys(Random& random);
bool is_enabled(const crypt::Rule& keys);
// The key that `rotate` will have written with; null: there is none.
const crypt::Key* next_key(const crypt::Rule& keys);

// `word`: enable, disable, prepare, rotate or rotate-keys. Conflict where it has no meaning now. `settled`: everything
// is written with the first key, so the oldest ones may go.
Result<crypt::Rule> change_keys(const std::string& word, crypt::Rule keys, bool settled, Random& random);

}  // namespace skerry::app
