// Who may be a node: the code on paper, the deeds that it signs, and what the holder of a deed says. Pure.
//
//   code --(node's name)--> seed --signs--> deed {name, epoch, salt, key}
//                             `--(epoch, salt)--> the holder's secret: signs its statements, seals its estate
//
// A box has only the secret of its own deed. So a stolen one opens no neighbour's estate nor that of its heir, and
// names no heir. Whoever knows the seed can open the estate of any epoch, and knows that the holder made it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/random.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::estate {

// 130 random bits and two letters that find a slip of the pen, in seven groups of four.
std::string make_code(Random& random);
// As people write it: in either case, with or without dashes, O for 0 and I or L for 1. No error quotes it.
Result<std::string> parse_code(std::string_view text);
std::string seed_of(const std::string& code, const std::string& node);
// The public key by which everybody checks that seed's deeds.
std::string recovery_key(const std::string& seed);
// By which a person knows a box that asks for approval: 60 bits of the hash of what only that box knows.
std::string word_of(std::string_view secret);

struct Deed {
  std::string name;
  int64_t epoch = 0;  // higher with each swap. 0: of a visitor, who may look at the estate and is not the node
  std::string salt, key, signature;

  static Result<Deed> parse(std::string_view text);
  std::string text() const;
  bool is_by(const std::string& recovery_key) const;
  // Two heirs that knew nothing of each other have one epoch; everybody prefers the same of them.
  bool follows(const Deed& other) const { return epoch != other.epoch ? epoch > other.epoch : key > other.key; }
};

struct Holder {
  Deed deed;
  std::string secret;

  static Holder make(const std::string& seed, const std::string& name, int64_t epoch, Random& random);
  static Holder of(const std::string& seed, Deed deed);
  // A line with the deed, a signature and `says`; behind it the payload, which is signed too.
  std::string state(Json says, std::string_view payload = "") const;
};

inline constexpr size_t kLongestStatement = 256 << 10;  // without its payload

struct Statement {
  Deed deed;
  Json says;
  std::string payload;

  // Unauthorized unless the deed's holder has made it. Whether that deed counts, the caller has to ask.
  static Result<Statement> read(std::string_view text);
};

}  // namespace skerry::estate
