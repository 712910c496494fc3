#include "ops/support/scrubber.h"

#include <algorithm>
#include <cctype>
#include <vector>

#include "lib/base/strings.h"

namespace skerry::support {
namespace {

using Pieces = std::vector<std::string_view>;  // of one text

constexpr size_t kLongestKept = 512;  // longer secrets are known piece by piece
constexpr std::string_view kEndsOfValue = " \t\r\n\"'<>";

bool in_word(char c) { return std::isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '-'; }
std::string_view up_to(std::string_view text, std::string_view ends) {
  return text.substr(0, text.find_first_of(ends));
}
std::string_view past(std::string_view text, std::string_view these) {
  return text.substr(std::min(text.size(), text.find_first_not_of(these)));
}

// Takes the next word off the text; empty at its end.
std::string_view take_word(std::string_view& text) {
  const auto begin = std::find_if(text.begin(), text.end(), in_word),
             end = std::find_if_not(begin, text.end(), in_word);
  text = {end, text.end()};
  return {begin, end};
}

bool looks_made_up(std::string_view word) {
  return word.size() >= 8 && word.find_first_of("0123456789") != word.npos &&
         word.find_first_not_of("0123456789-_") != word.npos;
}

bool begins_a_token(std::string_view word) {
  for (const char* prefix : {"eyJ", "K10", "AGE-SECRET-KEY-", "ghp_", "ghs_", "github_pat_", "glpat-", "AKIA", "xox"})
    if (word.size() >= 16 && word.starts_with(prefix)) return true;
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
    } else if (names_a_secret(word)) {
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
  const std::string lower = to_lower(name);
  for (const char* end :
       {"password", "passwd", "passphrase", "_pass", "-pass", "pwd", "secret", "token", "key", "credential",
        "credentials", "auth", "authorization", "cookie", "key-data", "replace-code", "replace_code"})
    if (lower.ends_with(end) && lower != "key") return true;
  return false;
}

void Scrubber::keep(std::string_view secret) {
  for (; secret.size() > 2 * kLongestKept; secret.remove_prefix(kLongestKept))
    secrets_.emplace(secret.substr(0, kLongestKept));
  if (secret.size() >= kShortest) secrets_.emplace(secret);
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
      if (guess.size() >= kShortest) suspects_.emplace(guess.substr(0, kLongestKept));
  while (!text.empty())
    if (const std::string_view word = take_word(text); looks_made_up(word))
      suspects_.emplace(word.substr(0, kLongestKept));
}

void Scrubber::acquit(std::string_view name) {
  while (!name.empty()) names_.emplace(take_word(name));
}

std::string Scrubber::scrub(std::string_view text) const {
  std::vector<bool> hidden(text.size());
  const auto hide = [&](std::string_view piece) {
    if (!piece.empty()) std::fill_n(hidden.begin() + (piece.data() - text.data()), piece.size(), true);
  };
  for (const std::string_view piece : places_of_secrets(text)) hide(piece);
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    hide(longest_at(secrets_, text.substr(i)));
    if (const auto guess = longest_at(suspects_, text.substr(i)); !guess.empty() && !names_.contains(guess))
      hide(guess);
    if (!hidden[i]) out += text[i];
    else if (i == 0 || !hidden[i - 1]) out += kHidden;
  }
  return out;
}

}  // namespace skerry::support
