#include "control/apiserver/warnings.h"

#include <algorithm>

namespace skerry::apiserver {
namespace {

constexpr size_t kLettersInAll = 4096, kLettersIfCut = 256;

size_t letters(std::string_view text) {
  return static_cast<size_t>(std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xc0) != 0x80; }));
}

std::string_view first_letters(std::string_view text, size_t count) {
  size_t end = 0;
  while (end < text.size() && ((text[end] & 0xc0) == 0x80 || count-- > 0)) ++end;
  return text.substr(0, end);
}

}  // namespace

void Warnings::add(const std::vector<std::string>& texts) {
  for (const std::string& whole : texts) {
    if (letters_if_cut_ >= kLettersInAll) return;
    std::string text(first_letters(whole, kLettersInAll + 1));
    if (text.empty() || !known_.insert(text).second) continue;
    const size_t length = letters(text);
    letters_ += length;
    letters_if_cut_ += std::min(length, kLettersIfCut);
    kept_.push_back(std::move(text));
  }
}

std::vector<std::string> Warnings::texts() const {
  std::vector<std::string> out = kept_;
  if (letters_ > kLettersInAll)
    for (std::string& text : out) text.resize(first_letters(text, kLettersIfCut).size());
  return out;
}

std::string warning_header(std::string_view text) {
  std::string out = "299 - \"";
  for (char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += static_cast<unsigned char>(c) < ' ' || c == 0x7f ? ' ' : c;
  }
  return out + "\"";
}

}  // namespace skerry::apiserver
