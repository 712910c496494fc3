// The functions of charts, one table for each subject, and what they share. Internal.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "delivery/helm/chart.h"
#include "lib/gotemplate/go_engine.h"

namespace skerry::helm {

using output::go_template::Call, output::go_template::find_function, output::go_template::Function,
    output::go_template::Heap, output::go_template::Items, output::go_template::NamedType, output::go_template::Numbers,
    output::go_template::Program, output::go_template::Template, output::go_template::Value;
using Functions = std::span<const Function>;

Functions text_functions();
Functions pattern_functions();
Functions collection_functions();
Functions number_functions();
Functions encoding_functions();
Functions time_functions();
Functions duration_functions();
Functions secret_functions();
Functions certificate_functions();
Functions chart_functions();
// Records that a chart has not found the name, if the list is .Capabilities.APIVersions.
void note_missing_api(const Call& c, const Value& list, const std::string& name);
// Of all of them and Go's own. "mustX" is X: errors end the rendering anyway.
const Function* helm_function(std::string_view name);

inline constexpr NamedType kStringList{.name = "[]string"};
inline constexpr NamedType kNilList{.name = "[]interface {}", .empty_is_null = true};
inline constexpr NamedType kStringMap{.name = "map[string]string", .of_strings = true};
extern const NamedType kFiles;  // .Files

Error chart_error(std::string message);
Error over_budget();  // the engine has the words for it

// Sprig's forgiving conversions.
bool is_empty(const Value& value);
std::string to_text(const Value& value);
int64_t to_whole(const Value& value);
double to_real(const Value& value);
bool deep_equal(const Value& a, const Value& b, int depth = 0);

// Of a type such as time.Month, which prints as `text` (lib/gotemplate/go_number.h).
Value named_integer(Heap& heap, const NamedType& type, const Value& number, std::string text);
Value duration_value(Heap& heap, int64_t nanos);
Value string_list(Heap& heap, const std::vector<std::string_view>& parts);
// As Go's strings.SplitN and strings.ReplaceAll. They end early where they exhaust the heap.
std::vector<std::string_view> split_text(Heap& heap, std::string_view text, std::string_view by, int64_t most = -1);
std::string replace_all(Heap& heap, std::string_view text, std::string_view what, std::string_view by);
std::string_view base_name(std::string_view path);
// The regular expression for a pattern of file names with *, **, ?, [a-z] and {a,b}.
std::string glob_expression(std::string_view glob);

Result<Json> read_yaml(Heap& heap, std::string_view text, KnownDocuments* known = nullptr);  // one document, paid for
std::string to_yaml(Heap& heap, const Value& value);

// A row's function, of one expression in which `c` is the Call.
#define GIVES(...) []([[maybe_unused]] const Call& c) -> Result<Value> { return result_of(__VA_ARGS__); }
Result<Value> result_of(bool value);
Result<Value> result_of(int64_t value);
Result<Value> result_of(double value);
Result<Value> result_of(std::string value);
Result<Value> result_of(std::string_view value);
Result<Value> result_of(const char*) = delete;
Result<Value> result_of(Result<Value> value);

}  // namespace skerry::helm
