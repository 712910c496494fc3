#include "lib/base/regex.h"

#include <algorithm>
#include <memory>

#include "lib/base/regex_classes.h"
#include "lib/base/regex_groups.h"
#include "lib/base/regex_text.h"

namespace skerry {
namespace {

constexpr size_t kMaxSteps = 20'000;
constexpr int kMaxDepth = 100;
constexpr int kMaxRepeat = 1000;
constexpr size_t kUnicodeClassSize = 500;  // as many steps take about its memory, and its time to compile

using regex_classes::kLastSign, regex_classes::others, regex_classes::posix_class, regex_classes::Ranges,
    regex_classes::tidy, regex_text::fits_place, regex_text::sign_at;

}  // namespace

// Builds from the end: every piece is compiled with the step that follows it, so repeats compile their piece again.
class RegexParser {
 public:
  // With `groups`, which gets their names, the ends of each are marked by a split that has no other way, and in `set`
  // the number of that end.
  explicit RegexParser(std::string_view pattern, std::vector<std::string>* groups = nullptr)
      : pattern_(pattern), groups_(groups) {}

  // Where the marks lie on the preferred way through a match. No step is tried twice at one place.
  static void trace(const Regex& regex, std::string_view text, std::vector<size_t>& marks);

  Result<Regex> run() {
    if (pattern_.size() > 4096) return Error(Reason::kBadRequest, "error parsing regexp: expression too large");
    auto tree = alternation(0);
    if (classes_size_ > kMaxSteps) return fail("expression too large");
    if (!tree) return tree.error();
    if (at_ != pattern_.size()) return fail("unexpected )");
    Regex out;
    out.steps_.push_back({});  // kMatch
    out.start_ = emit(out, **tree, 0);
    if (too_big_) return fail("expression too large");
    out.size_ = out.steps_.size() + classes_size_;
    out.steps_.shrink_to_fit();
    out.sets_.shrink_to_fit();
    return out;
  }

 private:
  using Op = Regex::Op;
  struct Piece;
  using Tree = std::unique_ptr<Piece>;
  struct Piece {
    enum class Kind { kEmpty, kSet, kPlace, kSequence, kChoice, kRepeat } kind = Kind::kEmpty;
    Ranges ranges;                        // kSet
    mutable std::optional<uint32_t> set;  // their number, once they have one
    Op place = Op::kEnd;                  // kPlace: something that is asked of the place
    std::vector<Tree> parts;
    int least = 0;
    int most = -1;  // -1: no limit
    bool lazy = false;
  };
  struct Flags {
    bool fold = false;     // i
    bool lines = false;    // m
    bool dot_all = false;  // s
    bool swapped = false;  // U
  };

  Error fail(std::string_view what, std::string_view where = {}) const {
    return {Reason::kBadRequest,
            "error parsing regexp: " + std::string(what) + ": `" + std::string(where.empty() ? pattern_ : where) + "`"};
  }
  bool more() const { return at_ < pattern_.size(); }
  char peek() const { return pattern_[at_]; }
  uint32_t take_sign() {
    auto [sign, length] = sign_at(pattern_, at_);
    at_ += length;
    return sign;
  }

  Result<Tree> alternation(int depth) {
    if (depth > kMaxDepth) return fail("expression nests too deeply");
    auto out = std::make_unique<Piece>();
    out->kind = Piece::Kind::kChoice;
    while (true) {
      auto part = sequence(depth);
      if (!part) return part.error();
      out->parts.push_back(std::move(*part));
      if (!more() || peek() != '|') break;
      ++at_;
    }
    if (out->parts.size() == 1) {
      Tree only = std::move(out->parts[0]);
      return only;
    }
    return out;
  }

  Result<Tree> sequence(int depth) {
    auto out = std::make_unique<Piece>();
    out->kind = Piece::Kind::kSequence;
    while (more() && peek() != '|' && peek() != ')') {
      if (pattern_.substr(at_).starts_with("\\Q")) {
        size_t end = std::min(pattern_.find("\\E", at_ += 2), pattern_.size());
        while (at_ < end) out->parts.push_back(set({{sign_at(pattern_, at_).first, take_sign()}}));
        at_ = std::min(end + 2, pattern_.size());
        continue;
      }
      size_t begin = at_;
      auto piece = atom(depth);
      if (!piece) return piece.error();
      Tree made = std::move(*piece);
      bool repeated = false;
      while (more() && (peek() == '*' || peek() == '+' || peek() == '?' || is_braces())) {
        if (repeated) return fail("invalid nested repetition operator", pattern_.substr(at_ - 1, 2));
        auto repeat = std::make_unique<Piece>();
        repeat->kind = Piece::Kind::kRepeat;
        char c = peek();
        if (c == '{') {
          if (!braces(*repeat)) return fail("invalid repeat count", pattern_.substr(begin));
        } else {
          ++at_;
          repeat->least = c == '+' ? 1 : 0;
          repeat->most = c == '?' ? 1 : -1;
        }
        repeat->lazy = flags_.swapped;
        if (more() && peek() == '?') ++at_, repeat->lazy = !repeat->lazy;
        repeat->parts.push_back(std::move(made));
        made = std::move(repeat);
        repeated = true;
      }
      out->parts.push_back(std::move(made));
    }
    return out;
  }

  bool is_braces() const {
    if (peek() != '{') return false;
    size_t i = at_ + 1;
    bool digit = false;
    while (i < pattern_.size() && pattern_[i] >= '0' && pattern_[i] <= '9') ++i, digit = true;
    if (digit && i < pattern_.size() && pattern_[i] == ',') do
        ++i;
      while (i < pattern_.size() && pattern_[i] >= '0' && pattern_[i] <= '9');
    return digit && i < pattern_.size() && pattern_[i] == '}';
  }

  bool braces(Piece& out) {
    auto number = [&] {
      int n = 0;
      while (peek() >= '0' && peek() <= '9') {
        n = std::min(kMaxRepeat + 1, n * 10 + (peek() - '0'));
        ++at_;
      }
      return n;
    };
    ++at_;
    out.least = out.most = number();
    if (peek() == ',') {
      ++at_;
      out.most = peek() == '}' ? -1 : number();
    }
    ++at_;
    return out.least <= kMaxRepeat && out.most <= kMaxRepeat && (out.most < 0 || out.most >= out.least);
  }

  Tree set(Ranges ranges) const {
    auto out = std::make_unique<Piece>();
    out->kind = Piece::Kind::kSet;
    out->ranges = tidy(std::move(ranges));
    return out;
  }
  // Of letters their other case, too.
  Ranges folded(Ranges ranges) const {
    if (!flags_.fold) return ranges;
    for (size_t i = 0, n = ranges.size(); i < n; ++i)
      for (uint32_t first : {'a', 'A'}) {
        uint32_t low = std::max(ranges[i].first, first), high = std::min(ranges[i].second, first + 25);
        if (low <= high) ranges.emplace_back(low ^ 0x20, high ^ 0x20);
      }
    return ranges;
  }
  static Tree place(Op op) {
    auto out = std::make_unique<Piece>();
    out->kind = Piece::Kind::kPlace;
    out->place = op;
    return out;
  }

  Result<Tree> atom(int depth) {
    size_t begin = at_;
    uint32_t c = take_sign();
    switch (c) {
      case '(':
        return group(depth);
      case '[':
        return char_class();
      case '*':
      case '+':
      case '?':
        return fail("missing argument to repetition operator", pattern_.substr(begin, 1));
      case '.':
        return set(flags_.dot_all ? Ranges{{0, kLastSign}} : others({{'\n', '\n'}}));
      case '^':
        return place(flags_.lines ? Op::kLineBegin : Op::kBegin);
      case '$':
        return place(flags_.lines ? Op::kLineEnd : Op::kEnd);
      case '\\':
        break;
      default:
        return set(folded({{c, c}}));
    }
    if (!more()) return fail("trailing backslash at end of expression");
    switch (peek()) {
      case 'A':
        return ++at_, place(Op::kBegin);
      case 'z':
        return ++at_, place(Op::kEnd);
      case 'b':
        return ++at_, place(Op::kWord);
      case 'B':
        return ++at_, place(Op::kNoWord);
      default:
        break;
    }
    auto ranges = escaped();
    if (!ranges) return fail("invalid escape sequence", pattern_.substr(begin, at_ - begin));
    return set(folded(*ranges));
  }

  // Behind \p or \P: "L", "{Lu}", "{^Lu}".
  std::optional<Ranges> category(bool negated) {
    classes_size_ += kUnicodeClassSize;
    if (!more() || classes_size_ > kMaxSteps) return std::nullopt;
    std::string_view name = pattern_.substr(at_++, 1);
    if (name == "{") {
      const size_t end = pattern_.find('}', at_);
      if (end == std::string_view::npos) return std::nullopt;
      name = pattern_.substr(at_, end - at_);
      at_ = end + 1;
    }
    const bool inverse = name.starts_with('^');
    const Ranges ranges = folded(regex_classes::unicode_class(name.substr(inverse ? 1 : 0)));
    if (ranges.empty()) return std::nullopt;
    return negated != inverse ? others(ranges) : ranges;
  }

  // Behind a backslash.
  std::optional<Ranges> escaped() {
    uint32_t e = take_sign();
    auto one = [](uint32_t c) { return Ranges{{c, c}}; };
    for (auto [letter, name] : {std::pair('d', "digit"), std::pair('w', "word"), std::pair('s', "space")}) {
      if ((e | 0x20) != static_cast<uint32_t>(letter)) continue;
      Ranges out = posix_class(name);
      if (letter == 's') out = {{'\t', '\n'}, {'\f', '\r'}, {' ', ' '}};  // \s has no \v, [[:space:]] has
      return e == static_cast<uint32_t>(letter) ? out : others(out);
    }
    if (size_t at = std::string_view("afnrtv").find(static_cast<char>(e)); e < 0x80 && at != std::string_view::npos)
      return one(static_cast<uint32_t>("\a\f\n\r\t\v"[at]));
    if (e == 'p' || e == 'P') return category(e == 'P');
    if (e == 'x') {
      bool braces = more() && peek() == '{';
      size_t end = braces ? pattern_.find('}', at_) : at_ + 2;
      if (end > pattern_.size()) return std::nullopt;
      uint32_t code = 0;
      size_t digits = 0;
      for (at_ += braces ? 1 : 0; at_ < end; ++at_, ++digits) {
        char c = peek() | 0x20;
        if (!((c >= '0' && c <= '9') || (c >= 'a' && c <= 'f')) || digits == 8) return std::nullopt;
        code = code * 16 + static_cast<uint32_t>(c <= '9' ? c - '0' : c - 'a' + 10);
      }
      at_ += braces ? 1 : 0;
      return digits == 0 || code > kLastSign ? std::nullopt : std::optional(one(code));
    }
    if (e >= '0' && e <= '7') {
      // A single digit but 0 would mean a group again, which nobody has who runs in linear time.
      if (e != '0' && (!more() || peek() < '0' || peek() > '7')) return std::nullopt;
      uint32_t code = e - '0';
      for (int i = 0; i < 2 && more() && peek() >= '0' && peek() <= '7'; ++i)
        code = code * 8 + static_cast<uint32_t>(pattern_[at_++] - '0');
      return one(code);
    }
    bool letter = (e >= '0' && e <= '9') || ((e | 0x20) >= 'a' && (e | 0x20) <= 'z');
    return letter || e >= 0x80 ? std::nullopt : std::optional(one(e));
  }

  Result<Tree> group(int depth) {
    const Flags before = flags_;
    std::optional<std::string> name = "";  // none: it does not capture
    if (more() && peek() == '?') {
      size_t close = pattern_.find_first_of(":)>", at_);
      if (close == std::string_view::npos) return fail("missing argument to repetition operator", "?");
      std::string_view words = pattern_.substr(at_ + 1, close - at_ - 1);
      at_ = close + 1;
      bool named = words.starts_with("P<") || words.starts_with("<");
      if (named != (pattern_[close] == '>') || (!named && words.find_first_not_of("imsU-") != std::string_view::npos))
        return fail("invalid or unsupported Perl syntax", "(?" + std::string(words));
      if (named) name = words.substr(words.find('<') + 1);
      else name.reset();
      bool on = true;
      for (char c : named ? "" : words) {
        if (c == '-') on = false;
        (c == 'i'   ? flags_.fold
         : c == 'm' ? flags_.lines
         : c == 's' ? flags_.dot_all
         : c == 'U' ? flags_.swapped
                    : on) = on;
      }
      if (pattern_[close] == ')') return std::make_unique<Piece>();  // flags for what follows in this group
    }
    const size_t number = groups_ != nullptr && name ? groups_->size() : 0;
    if (number > 0) groups_->push_back(*name);
    auto inner = alternation(depth + 1);
    if (!inner) return inner.error();
    if (!more()) return fail("missing closing )");
    ++at_;
    flags_ = before;
    if (number == 0) return inner;
    auto marked = std::make_unique<Piece>();
    marked->kind = Piece::Kind::kSequence;
    marked->parts.emplace_back(place(Op::kSplit))->set = 2 * number;
    marked->parts.push_back(std::move(*inner));
    marked->parts.emplace_back(place(Op::kSplit))->set = 2 * number + 1;
    return marked;
  }

  Result<Tree> char_class() {
    Ranges out;
    size_t begin = at_ - 1;
    bool negated = more() && peek() == '^';
    if (negated) ++at_;
    auto add = [&](const Ranges& ranges) { out.insert(out.end(), ranges.begin(), ranges.end()); };
    for (bool first = true;; first = false) {
      if (!more()) return fail("missing closing ]", pattern_.substr(begin));
      size_t here = at_;
      if (peek() == ']' && !first) break;
      if (pattern_.substr(at_).starts_with("[:") && pattern_.find(":]", at_) != std::string_view::npos) {
        size_t end = pattern_.find(":]", at_);
        std::string_view name = pattern_.substr(at_ + 2, end - at_ - 2);
        bool inverse = name.starts_with('^');
        Ranges ranges = posix_class(name.substr(inverse ? 1 : 0));
        at_ = end + 2;
        if (ranges.empty()) return fail("invalid character class range", pattern_.substr(here, at_ - here));
        add(inverse ? others(ranges) : ranges);
        continue;
      }
      // One sign or an escape; of a range it has to be one sign.
      auto part = [&]() -> std::optional<Ranges> {
        uint32_t c = take_sign();
        if (c != '\\') return Ranges{{c, c}};
        return more() ? escaped() : std::nullopt;
      };
      auto low = part();
      if (!low) return fail("invalid escape sequence", pattern_.substr(here, at_ - here));
      bool single = low->size() == 1 && (*low)[0].first == (*low)[0].second;
      if (single && at_ + 1 < pattern_.size() && peek() == '-' && pattern_[at_ + 1] != ']') {
        ++at_;
        auto high = part();
        if (!high || high->size() != 1 || (*high)[0].second < (*low)[0].first)
          return fail("invalid character class range", pattern_.substr(here, at_ - here));
        low = Ranges{{(*low)[0].first, (*high)[0].second}};
      }
      add(*low);
    }
    ++at_;
    out = folded(std::move(out));
    return set(negated ? others(out) : out);
  }

  int emit(Regex& out, const Piece& piece, int next) {
    // Repeats of what is empty make no steps, and would go on for ever.
    if (too_big_ || ++emitted_ > 4 * kMaxSteps || out.steps_.size() > kMaxSteps) {
      too_big_ = true;
      return next;
    }
    auto add = [&](Op op, int to, int other = -1) {
      out.steps_.push_back({op, 0, to, other});
      return static_cast<int>(out.steps_.size()) - 1;
    };
    auto split = [&](int body, int behind) {
      return piece.lazy ? add(Op::kSplit, behind, body) : add(Op::kSplit, body, behind);
    };
    switch (piece.kind) {
      case Piece::Kind::kEmpty:
        return next;
      case Piece::Kind::kPlace:
        next = add(piece.place, next);
        out.steps_.back().set = piece.set.value_or(0);
        return next;
      case Piece::Kind::kSet: {
        int at = add(Op::kSet, next);
        if (!piece.set) piece.set = set_number(out, piece.ranges);
        out.steps_.back().set = *piece.set;
        return at;
      }
      case Piece::Kind::kSequence:
        for (size_t i = piece.parts.size(); i-- > 0;) next = emit(out, *piece.parts[i], next);
        return next;
      case Piece::Kind::kChoice: {
        int choice = emit(out, *piece.parts.back(), next);
        for (size_t i = piece.parts.size() - 1; i-- > 0;) {
          int here = emit(out, *piece.parts[i], next);
          choice = add(Op::kSplit, here, choice);
        }
        return choice;
      }
      case Piece::Kind::kRepeat: {
        const Piece& part = *piece.parts[0];
        if (piece.most < 0) {
          int loop = split(-1, next);
          int body = emit(out, part, loop);
          Regex::Step& step = out.steps_[static_cast<size_t>(loop)];
          (piece.lazy ? step.other : step.next) = body;
          next = loop;
        } else {
          int end = next;
          for (int i = piece.least; i < piece.most && !too_big_; ++i) next = split(emit(out, part, next), end);
        }
        for (int i = 0; i < piece.least && !too_big_; ++i) next = emit(out, part, next);
        return next;
      }
    }
    return next;
  }

  // Equal sets are kept once.
  static uint32_t set_number(Regex& out, const Ranges& ranges) {
    for (size_t i = out.sets_.size(); i-- > 0;)
      if (out.sets_[i].ranges == ranges) return static_cast<uint32_t>(i);
    Regex::Set set;
    set.ranges = ranges;
    for (const auto& [low, high] : ranges)
      for (uint32_t c = low; c <= high && c < 128; ++c) set.ascii[c] = true;
    out.sets_.push_back(std::move(set));
    return static_cast<uint32_t>(out.sets_.size() - 1);
  }

  std::string_view pattern_;
  std::vector<std::string>* groups_;
  size_t at_ = 0;
  Flags flags_;
  size_t emitted_ = 0;
  size_t classes_size_ = 0;
  bool too_big_ = false;
};

Result<Regex> Regex::compile(std::string_view pattern) { return RegexParser(pattern).run(); }

void RegexParser::trace(const Regex& regex, std::string_view text, std::vector<size_t>& marks) {
  const size_t begin = marks[0], end = marks[1];
  std::vector<bool> tried((end - begin + 1) * regex.steps());
  std::vector<std::pair<int, size_t>> todo{{regex.start_, begin}};  // below 0: that mark gets its old place back
  while (!todo.empty()) {
    const auto [number, at] = todo.back();
    todo.pop_back();
    if (number < 0) marks[static_cast<size_t>(-number)] = at;
    if (number < 0 || at > end) continue;
    auto once = tried[(at - begin) * regex.steps() + static_cast<size_t>(number)];
    if (once) continue;
    once = true;
    const Regex::Step& step = regex.steps_[static_cast<size_t>(number)];
    if (step.op == Op::kMatch) return;
    if (step.op == Op::kSet) {
      if (at == end) continue;
      const auto [sign, length] = sign_at(text, at);
      if (regex.sets_[step.set].has(sign)) todo.emplace_back(step.next, at + length);
      continue;
    }
    if (step.set > 0) todo.emplace_back(-static_cast<int>(step.set), std::exchange(marks[step.set], at));
    else if (step.op == Op::kSplit) todo.emplace_back(step.other, at);
    else if (!fits_place(step.op, text, at)) continue;
    todo.emplace_back(step.next, at);
  }
}

Result<GroupedRegex> GroupedRegex::compile(std::string_view pattern) {
  GroupedRegex out;
  out.regex = TRY(RegexParser(pattern, &out.names).run());
  return out;
}

std::vector<std::string_view> GroupedRegex::groups(std::string_view text, std::pair<size_t, size_t> match) const {
  std::vector<size_t> marks{match.first, match.second};
  marks.resize(2 * names.size());
  RegexParser::trace(regex, text, marks);
  std::vector<std::string_view> out;
  for (size_t i = 0; i < marks.size(); i += 2) out.push_back(text.substr(marks[i], marks[i + 1] - marks[i]));
  return out;
}

}  // namespace skerry
