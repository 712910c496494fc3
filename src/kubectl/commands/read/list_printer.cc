#include "kubectl/commands/read/list_printer.h"

#include <sstream>
#include <utility>

namespace skerry::kubectl {
namespace {

constexpr size_t kMaxHeldBackBytes = 8 << 20;

// With a new printer each time, because the YAML printer separates its documents.
Result<std::string> printed_text(const Json& object, const output::OutputFormat& format,
                                 const output::OutputFlags& flags) {
  const auto printer = TRY(output::make_printer(format, flags, nullptr));
  std::ostringstream text;
  TRY(printer->print(object, text));
  return std::move(text).str();
}

}  // namespace

Json empty_client_list() {
  return {{"apiVersion", "v1"}, {"kind", "List"}, {"metadata", {{"resourceVersion", ""}}}, {"items", Json::array()}};
}

bool ListPrinter::supports(output::Format format) {
  using enum output::Format;
  return format == kJson || format == kYaml || format == kKyaml || format == kName;
}

ListPrinter::ListPrinter(const output::OutputFormat& format, const output::OutputFlags& flags, std::ostream& out)
    : format_(format), flags_(flags), out_(out) {
  if (format.format == output::Format::kName) return;
  // These printers fail only for a document without a kind.
  list_.emplace(empty_client_list(), "items",
                [format, flags](const Json& list) { return printed_text(list, format, flags).value(); });
}

Status ListPrinter::add(Json object) {
  if (!list_) {
    write(TRY(printed_text(object, format_, flags_)));
    return {};
  }
  write(std::exchange(any_, true) ? list_->separator() : list_->head());
  write(list_->element(std::move(object)));
  return {};
}

void ListPrinter::finish() {
  if (list_) write(any_ ? list_->tail() : list_->empty());
  out_ << std::exchange(held_back_, {});
}

void ListPrinter::write(std::string_view text) {
  if (holding_back_ && held_back_.size() + text.size() <= kMaxHeldBackBytes) {
    held_back_ += text;
    return;
  }
  holding_back_ = false;
  out_ << std::exchange(held_back_, {}) << text;
}

}  // namespace skerry::kubectl
