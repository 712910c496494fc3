// The ways in which editors and shells save one text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skerry::test_support {

struct SavedText {
  std::string how;
  std::string bytes;
};

// `text` is ASCII with LF. Returns it in every combination of encoding, line ending and final line ending.
inline std::vector<SavedText> ways_to_save(std::string_view text) {
  struct Encoding {
    const char* name;
    std::string_view mark;
    size_t nul_before, nul_after;
  };
  static constexpr Encoding kEncodings[] = {
      {"UTF-8", "", 0, 0},    {"UTF-8 with BOM", "\xEF\xBB\xBF", 0, 0}, {"UTF-16LE with BOM", "\xFF\xFE", 0, 1},
      {"UTF-16LE", "", 0, 1}, {"UTF-16BE with BOM", "\xFE\xFF", 1, 0},  {"UTF-16BE", "", 1, 0}};
  static constexpr std::string_view kEndings[][2] = {{"LF", "\n"}, {"CRLF", "\r\n"}, {"CR", "\r"}};
  if (text.ends_with('\n')) text.remove_suffix(1);
  std::vector<SavedText> all;
  for (const Encoding& encoding : kEncodings) {
    for (const auto& [ending_name, ending] : kEndings) {
      SavedText saved{std::string(encoding.name).append(", ").append(ending_name), std::string(encoding.mark)};
      const auto add = [&](std::string_view ascii) {
        for (const char c : ascii)
          saved.bytes.append(encoding.nul_before, 0).append(1, c).append(encoding.nul_after, 0);
      };
      for (const char& c : text) add(c == '\n' ? ending : std::string_view(&c, 1));
      all.push_back({saved.how + ", none at the end", saved.bytes});
      add(ending);
      all.push_back(saved);
    }
  }
  return all;
}

}  // namespace skerry::test_support
