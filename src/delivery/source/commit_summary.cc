#include "delivery/source/commit_summary.h"

#include "delivery/source/git_objects.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"

namespace skerry::source {
namespace {

constexpr size_t kMaxLineBytes = 200;
constexpr std::string_view kReplacementCharacter = "\ufffd";
constexpr int64_t kLastCommitSecond = 7'258'118'400;  // the year 2200; WallTime ends in 2262

// UTF-8 sorts like the code points that it encodes.
bool is_unprintable(std::string_view character) {
  const auto within = [&](std::string_view first, std::string_view last) {
    return first <= character && character <= last;
  };
  const auto has_prefix_and_last_byte = [&](std::string_view prefix, unsigned char first, unsigned char last) {
    const auto byte = static_cast<unsigned char>(character.back());
    return character.starts_with(prefix) && first <= byte && byte <= last;
  };
  return character < " " || within("\x7f", "\xc2\x9f") ||     // C0, DEL and C1
         has_prefix_and_last_byte("\xe2\x80", 0xa8, 0xae) ||  // line separators, embeddings and overrides
         has_prefix_and_last_byte("\xe2\x81", 0xa6, 0xa9);    // isolates
}

std::string latin1_to_utf8(std::string_view text) {
  std::string utf8;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x80) utf8 += c;
    else utf8 += {static_cast<char>(0xc0 | byte >> 6), static_cast<char>(0x80 | (byte & 0x3f))};
  }
  return utf8;
}

// `identity` is "Name <address> 1700000000 +0100".
std::optional<WallTime> time_of_identity(std::string_view identity) {
  std::string_view date = trim(identity.substr(identity.rfind('>') + 1));
  const auto second = parse_int(take_until(date, ' '));
  if (!second || *second < 0 || *second > kLastCommitSecond) return std::nullopt;
  return WallTime(seconds(*second));
}

}  // namespace

std::string printable_line(std::string_view text) {
  text = trim(text);
  std::string line;
  for (std::string_view rest = take_until(text, '\n'); !rest.empty();) {
    const size_t size = utf8_character_size(rest);
    std::string_view character = size == 0 ? kReplacementCharacter : rest.substr(0, size);
    rest.remove_prefix(std::max<size_t>(size, 1));
    if (character == "\t") character = " ";
    if (is_unprintable(character)) continue;
    if (line.size() + character.size() > kMaxLineBytes) break;
    line += character;
  }
  return std::string(trim(line));
}

CommitSummary summarize_commit(std::string_view commit) {
  const std::string encoding = to_lower(git_header(commit, "encoding"));
  const bool is_latin1 = encoding == "iso-8859-1" || encoding == "latin1" || encoding == "latin-1";
  const auto decode = [&](std::string_view text) {
    return is_latin1 ? printable_line(latin1_to_utf8(trim(text).substr(0, kMaxLineBytes))) : printable_line(text);
  };
  const std::string author = git_header(commit, "author");
  const size_t body = commit.find("\n\n");
  return {.subject = body == std::string_view::npos ? "" : decode(commit.substr(body)),
          .author = decode(std::string_view(author).substr(0, author.find('<'))),
          .time = time_of_identity(git_header(commit, "committer"))};
}

}  // namespace skerry::source
