// The language's public suite (cel-spec, tests/simple), as Debian packages it: build/test-tools/cel, by `make
// test-tools`.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <set>

#include "lib/cel/lexer.h"
#include "lib/cel/program.h"

using namespace skerry;
using namespace skerry::cel;

namespace {

// Text protobuf as JSON: every field is a list of what stands there, and every scalar a text.
class TextProto {
 public:
  explicit TextProto(std::string_view text) : text_(text) {}
  Json message(char end = '\0') {
    Json out = Json::object();
    while (next() != end) {
      std::string name = word();
      if (next() == ':') ++at_;
      if (next() == '[' && name[0] != '[') {  // [a, b]
        for (++at_; next() != ']';) {
          out[name].push_back(value());
          if (next() == ',') ++at_;
        }
        ++at_;
      } else {
        out[name].push_back(value());
      }
      if (next() == ',' || next() == ';') ++at_;
    }
    if (end != '\0') ++at_;
    return out;
  }

 private:
  char next() {
    while (at_ < text_.size()) {
      if (text_[at_] == '#') at_ = std::min(text_.find('\n', at_), text_.size());
      else if (std::string_view(" \t\r\n").find(text_[at_]) != std::string_view::npos) ++at_;
      else return text_[at_];
    }
    return '\0';
  }
  std::string word() {
    size_t begin = at_;
    if (text_.substr(at_).starts_with('[')) at_ = text_.find(']', at_) + 1;
    else at_ = text_.find_first_of(" \t\r\n:{}[],;#", at_);
    REQUIRE(at_ > begin);
    return std::string(text_.substr(begin, at_ - begin));
  }
  Json value() {
    char c = next();
    if (c == '{' || c == '<') {
      ++at_;
      return message(c == '{' ? '}' : '>');
    }
    if (c != '"' && c != '\'') return word();
    std::string out;
    for (; next() == '"' || next() == '\''; ++at_) {  // literals side by side are one
      size_t begin = at_;
      for (char quote = text_[at_++]; text_[at_] != quote; ++at_)
        if (text_[at_] == '\\') ++at_;
      std::string literal(text_.substr(begin, at_ - begin + 1)), part;
      if (unquote("b" + literal, true, part) != nullptr) {  // it has a \\u
        part.clear();
        REQUIRE(unquote(literal, false, part) == nullptr);
      }
      out += part;
    }
    return out;
  }
  std::string_view text_;
  size_t at_ = 0;
};

const Json& one(const Json& message, const char* name) {
  static const Json none = Json::object();
  auto found = message.find(name);
  return found == message.end() ? none : found->at(0);
}
std::string text(const Json& message, const char* name) {
  const Json& v = one(message, name);
  return v.is_string() ? v.get<std::string>() : "";
}

// Thrown for a case that does not apply to Kubernetes.
struct Excluded {
  std::string why;
};
constexpr const char* kMessages = "needs protobuf messages";

Value value_of(Evaluation& e, const Json& v) {
  std::string name = v.begin().key();
  const Json& inner = v.begin()->at(0);
  std::string scalar = inner.is_string() ? inner.get<std::string>() : "";
  auto number = [&] { return std::strtod(scalar.c_str(), nullptr); };
  if (name == "int64_value") return Value::integer(std::strtoll(scalar.c_str(), nullptr, 0));
  if (name == "uint64_value") return Value::natural(std::strtoull(scalar.c_str(), nullptr, 0));
  if (name == "double_value") return Value::real(number());
  if (name == "bool_value") return Value::boolean(scalar == "true");
  if (name == "string_value") return e.string(scalar);
  if (name == "bytes_value") return Value::bytes(e.copy(scalar));
  if (name == "null_value") return Value();
  if (name == "type_value") {
    static std::map<std::string, TypeRef> types;
    TypeRef& type = types[scalar];
    if (type == nullptr) type = named_type(scalar);
    if (type == nullptr) throw Excluded{kMessages};
    return Value::type(type.get());
  }
  if (name == "list_value") {
    Value out = Value::list(e, 0);
    if (auto values = inner.find("values"); values != inner.end())
      for (const Json& element : *values) out = out.append(e, value_of(e, element));
    return out;
  }
  if (name == "map_value") {
    Value out = Value::map(e, 0);
    if (auto entries = inner.find("entries"); entries != inner.end())
      for (const Json& entry : *entries)
        out = out.insert(e, value_of(e, one(entry, "key")), value_of(e, one(entry, "value")));
    return out;
  }
  if (name == "object_value") {
    std::string type = inner.begin().key();
    const Json& fields = inner.begin()->at(0);
    int64_t seconds = std::strtoll(text(fields, "seconds").c_str(), nullptr, 10);
    int64_t nanos = std::strtoll(text(fields, "nanos").c_str(), nullptr, 10);
    if (type == "[type.googleapis.com/google.protobuf.Duration]")
      return Value::duration(seconds * 1'000'000'000 + nanos);
    if (type == "[type.googleapis.com/google.protobuf.Timestamp]")
      return Value::timestamp(seconds, static_cast<uint32_t>(nanos));
  }
  throw Excluded{kMessages};
}

TypeRef type_of_proto(const Json& t) {
  std::string name = t.begin().key();
  const Json& inner = t.begin()->at(0);
  std::string scalar = inner.is_string() ? inner.get<std::string>() : "";
  const std::map<std::string, Kind> kinds = {{"BOOL", Kind::kBool},         {"INT64", Kind::kInt},
                                             {"UINT64", Kind::kUint},       {"DOUBLE", Kind::kDouble},
                                             {"STRING", Kind::kString},     {"BYTES", Kind::kBytes},
                                             {"DURATION", Kind::kDuration}, {"TIMESTAMP", Kind::kTimestamp}};
  if (name == "primitive" || name == "well_known")
    if (auto found = kinds.find(scalar); found != kinds.end()) return simple(found->second);
  if (name == "dyn") return simple(Kind::kDyn);
  if (name == "null") return simple(Kind::kNull);
  if (name == "list_type") return list_of(type_of_proto(one(inner, "elem_type")));
  if (name == "map_type") return map_of(type_of_proto(one(inner, "key_type")), type_of_proto(one(inner, "value_type")));
  if (name == "type") return type_of(type_of_proto(inner));
  if (name == "abstract_type" && text(inner, "name") == "optional_type")
    return optional_of(type_of_proto(one(inner, "parameter_types")));
  throw Excluded{kMessages};
}

// What Kubernetes does not offer, or does otherwise than the suite wants.
const std::map<std::string, std::string> kNotInKubernetes = {
    {"bindings_ext", "cel.bind is only in selectors of devices"},
    {"block_ext", "cel.block is not in Kubernetes"},
    {"encoders_ext", "base64 functions are not in Kubernetes"},
    {"math_ext", "math functions are not in Kubernetes"},
    {"network_ext", "Kubernetes has functions of its own for addresses"},
    {"proto2_ext", kMessages},
    {"proto2", kMessages},
    {"proto3", kMessages},
    {"enums", kMessages},
    {"wrappers", kMessages},
    {"string_ext/value_errors/indexof_out_of_range", "Kubernetes answers -1"},
    {"string_ext/value_errors/lastindexof_out_of_range", "Kubernetes answers -1"},
};

// The section string_ext/format: Kubernetes has an older version of it, which writes 1.05×10⁰³ and quotes what lists
// hold.
const std::set<std::string> kFormattedOtherwise = {"scientific notation formatting clause",
                                                   "default precision for scientific notation",
                                                   "positive infinity support for scientific notation",
                                                   "negative infinity support for scientific notation",
                                                   "NaN support for decimal",
                                                   "positive infinity support for decimal",
                                                   "negative infinity support for decimal",
                                                   "positive infinity support for fixed-point",
                                                   "negative infinity support for fixed-point",
                                                   "list support for string",
                                                   "map support for string",
                                                   "map support (all key types)",
                                                   "dyntype support for scientific notation",
                                                   "dyntype NaN/infinity support",
                                                   "dyntype support for lists",
                                                   "dyntype support for maps",
                                                   "scientific notation formatting clause in a string variable"};

struct Outcome {
  std::string problem;  // empty: passed
};

Outcome run_test(const Json& test) {
  std::string expression = text(test, "expr"), container = text(test, "container");
  for (const char* word : {"TestAllTypes", "google.protobuf.", "NestedTestAllTypes", "GlobalEnum"})
    if (expression.find(word) != std::string::npos &&
        expression.find("google.protobuf.Timestamp") == std::string::npos &&
        expression.find("google.protobuf.Duration") == std::string::npos)
      throw Excluded{kMessages};
  if (container.starts_with("google.protobuf") ||
      (container.starts_with("cel.expr") && expression.find('{') != std::string::npos))
    throw Excluded{kMessages};
  Evaluation e;
  Environment environment;
  environment.strict = false;
  environment.container = container;
  environment.unchecked = text(test, "disable_check") == "true";
  std::vector<Value> variables;
  if (auto declared = test.find("type_env"); declared != test.end())
    for (const Json& d : *declared) {
      if (!d.contains("ident")) throw Excluded{"declares functions"};
      environment.variables.push_back({text(d, "name"), type_of_proto(one(one(d, "ident"), "type"))});
      variables.push_back(Value::error("unbound"));
    }
  if (auto bindings = test.find("bindings"); bindings != test.end())
    for (const Json& b : *bindings) {
      const Json& value = one(one(b, "value"), "value");
      if (value.empty()) throw Excluded{"binds what is unknown"};
      size_t i = 0;
      while (i < variables.size() && environment.variables[i].name != text(b, "key")) ++i;
      if (i == variables.size()) {
        environment.variables.push_back({text(b, "key"), simple(Kind::kDyn)});
        variables.emplace_back();
      }
      variables[i] = value_of(e, value);
    }
  auto program = Program::compile(expression, environment);
  bool wants_error = test.contains("eval_error") || test.contains("any_eval_errors");
  if (!program) return {wants_error ? "" : program.error().message};
  if (text(test, "check_only") != "true") {
    Value result = program->run(e, variables);
    if (wants_error) return {result.is_error() ? "" : "an error was expected, not " + display(e, result)};
    const Json& typed = one(test, "typed_result");
    const Json& wanted = test.contains("value") ? one(test, "value") : one(typed, "result");
    Value expected = wanted.empty() ? Value::boolean(true) : value_of(e, wanted);
    bool both_nan = result.is(Kind::kDouble) && expected.is(Kind::kDouble) && result.real() != result.real() &&
                    expected.real() != expected.real();
    if (result.kind() != expected.kind() || (!equal(e, result, expected) && !both_nan))
      return {"got " + display(e, result) + ", wanted " + display(e, expected)};
  }
  const Json& deduced = one(one(test, "typed_result"), "deduced_type");
  if (deduced.empty() || environment.unchecked) return {};
  std::string wanted = to_string(*type_of_proto(deduced)), found = to_string(program->type());
  return {found == wanted ? "" : "is a " + found + ", should be a " + wanted};
}

}  // namespace

TEST_CASE("cel: the language's public suite") {
  const char* tools = std::getenv("TEST_TOOLS");
  std::filesystem::path folder = std::filesystem::path(tools != nullptr ? tools : "build/test-tools") / "cel";
  REQUIRE_MESSAGE(std::filesystem::exists(folder), "the public suite of CEL is missing (make test-tools)");
  std::map<std::string, size_t> excluded;
  size_t passed = 0;
  for (const auto& file : std::filesystem::directory_iterator(folder)) {
    std::ifstream in(file.path());
    std::string all{std::istreambuf_iterator<char>(in), {}};
    Json suite = TextProto(all).message();
    if (!suite.contains("section")) continue;
    for (const Json& section : suite["section"])
      for (const Json& test : section.value("test", Json::array())) {
        std::string name = text(suite, "name") + "/" + text(section, "name") + "/" + text(test, "name");
        auto known = kNotInKubernetes.find(name);
        if (known == kNotInKubernetes.end()) known = kNotInKubernetes.find(file.path().stem());
        if (text(suite, "name") == "string_ext" && kFormattedOtherwise.contains(text(test, "name"))) {
          ++excluded["Kubernetes formats in another way"];
          continue;
        }
        if (known != kNotInKubernetes.end()) {
          ++excluded[known->second];
          continue;
        }
        try {
          Outcome outcome = run_test(test);
          if (outcome.problem.empty()) ++passed;
          else FAIL_CHECK(name << ": " << text(test, "expr") << "\n    " << outcome.problem);
        } catch (const Excluded& exclusion) {
          ++excluded[exclusion.why];
        }
      }
  }
  std::cout << "cel: " << passed << " tests of the public suite passed\n";
  // A count that grows means that Debian has a newer suite, or that a case which used to run is left out.
  std::map<std::string, size_t> most_excluded{
      {"Kubernetes answers -1", 2},
      {"Kubernetes formats in another way", 17},
      {"base64 functions are not in Kubernetes", 4},
      {"cel.bind is only in selectors of devices", 5},
      {"cel.block is not in Kubernetes", 37},
      {"declares functions", 5},
      {"math functions are not in Kubernetes", 199},
      {kMessages, 665},
  };
  for (const auto& [why, count] : excluded) {
    const std::string line = "cel: " + std::to_string(count) + " cases do not apply to Kubernetes: " + why;
    std::cout << line << "\n";
    CHECK_MESSAGE(count <= most_excluded[why], line);
  }
  CHECK(passed > 800);
}
