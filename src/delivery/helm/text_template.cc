#include "delivery/helm/text_template.h"

#include <algorithm>
#include <cctype>

#include "delivery/helm/rendering.h"
#include "lib/base/strings.h"

namespace skerry::helm {
namespace {

constexpr size_t kMaxTextTokens = 100'000;

// slugify [LENGTH [WHOLE_WORDS]] TEXT
Result<Value> slugify(const Call& c) {
  if (c.args.empty() || !c.args.back().is_string()) return chart_error("the last argument must be a string");
  const auto limit = static_cast<size_t>(c.args.size() > 1 ? std::max<int64_t>(to_whole(c[0]), 0) : 50);
  const bool whole_words = c.args.size() < 3 || c[1].truth();
  std::string slug;
  for (const char letter : normalized_name(c.args.back().string())) {
    if (letter != '-' && letter != '.') slug += letter;
    else if (!slug.ends_with('-')) slug += '-';
  }
  if (limit > 0 && slug.size() > limit) slug.resize(whole_words ? std::min(slug.rfind('-', limit), limit) : limit);
  return result_of(normalized_name(slug));
}

const Function* text_template_function(std::string_view name) {
  static constexpr Function kOwn[] = {{"normalize", "s", GIVES(normalized_name(c.text(0)))},
                                      {"slugify", "a*", slugify}};
  const Function* own = find_function(kOwn, name);
  return own ? own : helm_function(name);
}

}  // namespace

std::string normalized_name(std::string_view text) {
  std::string name = to_lower(text.substr(0, 253));
  std::ranges::replace_if(
      name, [](unsigned char c) { return !std::isalnum(c) && c != '.'; }, '-');
  name.erase(name.find_last_not_of("-.") + 1);
  return name.erase(0, name.find_first_not_of("-."));
}

Result<std::string> expand_template(const std::string& text, const Json& data, bool strict) {
  if (text.find("{{") == std::string::npos) return text;
  const Program program =
      TRY(output::go_template::parse(text, "template", {text_template_function, kMaxFileBytes, kMaxTextTokens}));
  const Chart::Loaded no_chart;
  const Release no_release;
  Rendering host(no_chart, no_release, strict ? Rendering::MissingKey::kError : Rendering::MissingKey::kInvalid);
  std::string out;
  TRY(execute(host, {program.name, &program, program.root.get()}, host.heap.view(data), out));
  return out;
}

}  // namespace skerry::helm
