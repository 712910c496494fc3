#include "lib/cel/ast.h"

#include <algorithm>

namespace skerry::cel {
namespace {

constexpr size_t kMaxProblems = 100;
constexpr size_t kMaxLine = 16384;  // longer ones are not shown

}  // namespace

Expr* Ast::add(Expr::Kind kind, uint32_t offset, std::string name, std::vector<Expr*> args) {
  Expr& out = nodes.emplace_back();
  out.kind = kind;
  out.offset = offset;
  out.name = std::move(name);
  out.args = std::move(args);
  for (const Expr* arg : out.args) out.depth = std::max(out.depth, arg->depth + 1);
  return &out;
}

Expr* Ast::literal(Value value, uint32_t offset) {
  Expr* out = add(Expr::Kind::kLiteral, offset);
  out->literal = value;
  return out;
}

void Problems::add(uint32_t offset, std::string message) { all_.push_back({offset, std::move(message)}); }

std::string Problems::text() const {
  std::vector<Problem> sorted = all_;
  // Without a place: before all others.
  std::stable_sort(sorted.begin(), sorted.end(),
                   [](const Problem& a, const Problem& b) { return a.offset + 1 < b.offset + 1; });
  std::string out;
  for (size_t i = 0; i < std::min(sorted.size(), kMaxProblems); ++i) {
    const auto& [offset, message] = sorted[i];
    if (i > 0) out += "\n";
    if (offset == kNowhere) {
      out += "ERROR: <input>:-1:0: " + message;
      continue;
    }
    std::string_view before = source_.substr(0, offset);
    size_t begin = before.rfind('\n') + 1;  // npos + 1 is 0
    std::string_view line = source_.substr(begin, source_.find('\n', begin) - begin);
    before.remove_prefix(begin);
    out += "ERROR: <input>:" + std::to_string(std::count(source_.begin(), source_.begin() + offset, '\n') + 1) + ":" +
           std::to_string(code_points(before) + 1) + ": " + message;
    if (line.size() > kMaxLine) continue;
    out += "\n | ";
    for (char c : line) out += c == '\t' ? ' ' : c;
    out += "\n | ";
    // Signs of other scripts are as wide as two, and so is what stands below them.
    for (char c : before)
      if ((c & 0xc0) != 0x80) out += (c & 0x80) != 0 ? "\uff0e" : ".";
    out += offset < source_.size() && (source_[offset] & 0x80) != 0 ? "\uff3e" : "^";
  }
  if (sorted.size() > kMaxProblems)
    out += "\n" + std::to_string(sorted.size() - kMaxProblems) + " more errors were truncated";
  return out;
}

}  // namespace skerry::cel
