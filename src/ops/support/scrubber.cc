#include "ops/support/scrubber.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <vector>

#include "lib/base/byte_search.h"
#include "lib/base/strings.h"

namespace skerry::support {
namespace {

using Pieces = std::vector<std::string_view>;  // of one text

constexpr size_t kLongestKept = 512;  // longer secrets are known piece by piece
constexpr std::string_view kEndsOfValue = " \t\r\n\"'<>";

constexpr auto kInWord = [](auto c) {
  return ((c >= 'a') & (c <= 'z')) | ((c >= 'A') & (c <= 'Z')) | ((c >= '0') & (c <= '9')) | (c == '_') | (c == '-');
};

constexpr size_t kBeginningBits = 1 << 16;
size_t hash_of_beginning(const char* text) {
  static_assert(Scrubber::kShortest == 6);
  uint32_t first;
  uint16_t rest;
  std::memcpy(&first, text, sizeof first);
  std::memcpy(&rest, text + sizeof first, sizeof rest);
  return ((first + rest * 0x10dcdU) * 0x9e3779b1U) >> 16;
}
std::string_view up_to(std::string_view text, std::string_view ends) {
  return text.substr(0, text.find_first_of(ends));
}
std::string_view past(std::string_view text, std::string_view these) {
  return text.substr(std::min(text.size(), text.find_first_not_of(these)));
}

// Takes the next word off the text; empty at its end.
std::string_view take_word(std::string_view& text) {
  const char* begin = find_byte(text.begin(), text.end(), kInWord);
  const char* end = find_byte(begin, text.end(), [](auto c) { return kInWord(c) == 0; });
  text = {end, text.end()};
  return {begin, end};
}

bool looks_made_up(std::string_view word) {
  return word.size() >= 8 && word.find_first_of("0123456789") != word.npos &&
         word.find_first_not_of("0123456789-_") != word.npos;
}

bool begins_a_token(std::string_view word) {
  constexpr std::string_view kPrefixes[] = {"eyJ",  "K10", "AGE-SECRET-KEY-", "ghp_", "ghs_", "github_pat_", "glpat-",
                                            "AKIA", "xox"};
  if (word.size() < 16) return false;
  for (const std::string_view prefix : kPrefixes)
    if (word[0] == prefix[0] && word.starts_with(prefix)) return true;
  return false;
}

// Of `name=value`, `"name": "value"` and `--name value`. Without quotes nobody knows where it ends before the line
// does.
std::string_view value_after(std::string_view name, std::string_view rest) {
  const std::string_view sign = past(rest, "\\\"' ");
  if (sign.starts_with('=') || sign.starts_with(':')) rest = sign.substr(1);
  else if (!name.starts_with('-')) return rest.substr(0, 0);
  rest = past(rest, " \t");
  if (!rest.starts_with('"') && !rest.starts_with('\'')) return up_to(rest, "\r\n");
  size_t end = 1;
  while (end < rest.size() && rest[end] != rest[0] && rest[end] != '\n') end += rest[end] == '\\' ? 2 : 1;
  return rest.substr(1, end - 1);
}

// Who and his password, and the query. `url` is what follows "://".
void add_of_url(std::string_view url, Pieces& found) {
  const size_t query = url.find('?');
  if (const size_t at = url.rfind('@'); at != url.npos && !url.substr(at).starts_with("@sha256:"))
    for (const std::string_view part : split(url.substr(0, at), ':')) found.push_back(part);
  if (query != url.npos) found.push_back(url.substr(query + 1));
}

Pieces places_of_secrets(std::string_view rest) {
  Pieces found;
  const char* end_of_url = rest.data();
  while (!rest.empty()) {
    const std::string_view word = take_word(rest);
    std::string_view secret;
    if (rest.starts_with("://") && rest.data() >= end_of_url) {
      const std::string_view url = up_to(rest.substr(3), kEndsOfValue);
      add_of_url(url, found);
      end_of_url = url.end();
    } else if (word.ends_with("-----BEGIN")) {
      secret = rest.substr(0, rest.find("-----END"));
    } else if (begins_a_token(word)) {
      secret = up_to({word.begin(), rest.end()}, kEndsOfValue);
    } else if (word == "Bearer" || word == "Basic") {
      secret = up_to(past(rest, " "), kEndsOfValue);
    } else if (!rest.empty() && names_a_secret(word)) {
      secret = value_after(word, rest);
    }
    if (secret.empty()) continue;
    found.push_back(secret);
    rest = {secret.end(), rest.end()};
  }
  return found;
}

// The longest of the words with which the text begins; empty if none.
std::string_view longest_at(const std::set<std::string, std::less<>>& words, std::string_view text) {
  while (text.size() >= Scrubber::kShortest) {
    auto before = words.upper_bound(text);
    if (before == words.begin()) break;
    --before;
    text = {text.begin(), std::mismatch(text.begin(), text.end(), before->begin(), before->end()).first};
    if (text.size() == before->size()) return text;
  }
  return text.substr(0, 0);
}

}  // namespace

bool names_a_secret(std::string_view name) {
  static constexpr std::string_view kEndings[] = {
      "password",      "passwd", "passphrase", "_pass",        "-pass",       "pwd",
      "secret",        "token",  "key",        "credential",   "credentials", "auth",
      "authorization", "cookie", "key-data",   "replace-code", "replace_code"};
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  // For each last letter, the letters that precede it in some ending. This rules out nearly all names.
  static constexpr auto kLastPairs = [] {
    std::array<uint32_t, 32> pairs{};
    for (const std::string_view ending : kEndings) pairs[ending.back() & 31] |= 1U << (ending[ending.size() - 2] & 31);
    return pairs;
  }();
  if (name.size() < 3 || (kLastPairs[name.back() & 31] >> (name[name.size() - 2] & 31) & 1) == 0) return false;
  for (const std::string_view ending : kEndings)
    if (name.size() >= ending.size() && std::ranges::equal(name.substr(name.size() - ending.size()), ending, {}, lower))
      return ending != "key" || name.size() > ending.size();
  return false;
}

void Scrubber::remember(Words& words, std::string_view word) {
  words.emplace(word);
  beginnings_.resize(kBeginningBits / 64);
  const size_t bit = hash_of_beginning(word.data());
  beginnings_[bit / 64] |= uint64_t{1} << bit % 64;
}

void Scrubber::keep(std::string_view secret) {
  for (; secret.size() > 2 * kLongestKept; secret.remove_prefix(kLongestKept))
    remember(secrets_, secret.substr(0, kLongestKept));
  if (secret.size() >= kShortest) remember(secrets_, secret);
}

void Scrubber::learn(std::string_view secret) {
  for (const std::string_view line : split(secret, '\n')) keep(trim(line));
  if (secret.size() >= kShortest && secret.size() <= kLongestKept) {
    keep(base64_encode(secret));
    keep(url_encode(trim(secret)));
  }
  suspect(secret);
}

void Scrubber::suspect(std::string_view text) {
  for (const std::string_view piece : places_of_secrets(text))
    for (const std::string_view guess : {piece, up_to(piece, kEndsOfValue)})
      if (guess.size() >= kShortest) remember(suspects_, guess.substr(0, kLongestKept));
  while (!text.empty())
    if (const std::string_view word = take_word(text); looks_made_up(word))
      remember(suspects_, word.substr(0, kLongestKept));
}

void Scrubber::acquit(std::string_view name) {
  while (!name.empty()) names_.emplace(take_word(name));
}

size_t Scrubber::next_candidate(std::string_view text, size_t at) const {
  if (beginnings_.empty()) return text.npos;
  for (; at + kShortest <= text.size(); ++at)
    if (const size_t bit = hash_of_beginning(text.data() + at); (beginnings_[bit / 64] >> bit % 64 & 1) != 0) return at;
  return text.npos;
}

std::string_view Scrubber::known_at(std::string_view text) const {
  const std::string_view secret = longest_at(secrets_, text), guess = longest_at(suspects_, text);
  return guess.size() > secret.size() && !names_.contains(guess) ? guess : secret;
}

bool Scrubber::finds_any(std::string_view text) const {
  for (size_t at = 0; (at = next_candidate(text, at)) != text.npos; ++at)
    if (!known_at(text.substr(at)).empty()) return true;
  return !places_of_secrets(text).empty();
}

std::string Scrubber::scrub(std::string_view text) const {
  if (!finds_any(text)) return std::string(text);
  std::vector<bool> hidden(text.size());
  const auto hide = [&](std::string_view piece) {
    if (!piece.empty()) std::fill_n(hidden.begin() + (piece.data() - text.data()), piece.size(), true);
  };
  for (const std::string_view piece : places_of_secrets(text)) hide(piece);
  for (size_t at = 0; (at = next_candidate(text, at)) != text.npos; ++at) hide(known_at(text.substr(at)));
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (!hidden[i]) out += text[i];
    else if (i == 0 || !hidden[i - 1]) out += kHidden;
  }
  return out;
}

}  // namespace skerry::support
