#include "lib/gotemplate/go_template.h"

#include "lib/gotemplate/go_engine.h"

namespace skerry::output {

struct GoTemplate::Parsed : go_template::Program {};

namespace {

constexpr size_t kMaxTemplateText = 256 * 1024;
constexpr uint64_t kMaxTemplateSteps = 20'000'000, kMaxTemplateBytes = 512 << 20;

class OneText final : public go_template::Host {
 public:
  OneText(const go_template::Program& program, bool allow_missing)
      : Host(allow_missing ? MissingKey::kInvalid : MissingKey::kError, kMaxTemplateSteps, kMaxTemplateBytes),
        program_(program) {}

  go_template::Template find_template(const std::string& name) const override {
    const auto it = program_.templates.find(name);
    if (it == program_.templates.end()) return {};
    return {it->first, &program_, it->second.get()};
  }

 private:
  const go_template::Program& program_;
};

}  // namespace

Result<GoTemplate> GoTemplate::parse(std::string_view text, std::string_view name) {
  auto program =
      TRY(go_template::parse(text, name, {go_template::kubectl_function, kMaxTemplateText, kMaxTemplateText}));
  GoTemplate out;
  out.parsed_ = std::make_shared<Parsed>(Parsed{std::move(program)});
  return out;
}

Result<void> GoTemplate::execute(const Json& data, std::string& out, bool allow_missing) const {
  OneText host(*parsed_, allow_missing);
  return go_template::execute(host, {parsed_->name, parsed_.get(), parsed_->root.get()}, host.heap.view(data), out);
}

}  // namespace skerry::output
