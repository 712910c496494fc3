#include "lib/cel/schema_path.h"

#include <algorithm>

namespace skerry::cel {
namespace {

const Type* type_of_elements(const Type* of) {
  return of != nullptr && (of->kind == Kind::kList || of->kind == Kind::kMap) ? of->params.back().get() : nullptr;
}

std::optional<Range> declared_size(const Type* type) {
  if (type == nullptr || type->max_size == Range::kUnbounded) return std::nullopt;
  return Range{0, type->max_size};
}

}  // namespace

SchemaPath SchemaPath::then(std::string_view step) const {
  SchemaPath out = *this;
  if (steps_ == nullptr || length_ == steps_->size()) {
    out.steps_ = std::make_shared<std::vector<std::string_view>>(std::max<size_t>(1, 2 * length_));
    if (steps_ != nullptr) std::copy_n(steps_->begin(), length_, out.steps_->begin());
  }
  (*out.steps_)[out.length_++] = step;
  return out;
}

const Type* SchemaPath::declared(const Environment& environment) const {
  if (length_ == 0 || environment.variables.empty()) return nullptr;
  // For a CRD's rule, Kubernetes starts every path at `self`, whatever its first step is. A field or an element of a
  // computed value, such as `(a ? self.x : [])`, therefore has the size of `self`, which is 0 for an object.
  const bool is_rule = environment.variables[0].name == "self";
  const Type* at = nullptr;
  for (const Environment::Variable& variable : environment.variables)
    if (at == nullptr && (is_rule || variable.name == steps_->front())) at = variable.type.get();
  for (size_t i = 1; i < length_ && at != nullptr; ++i) {
    const std::string_view step = (*steps_)[i];
    if (step == kKeys) {
      at = at->kind == Kind::kMap ? at->params[0].get() : nullptr;
    } else if (step == kElements || (at->kind == Kind::kMap && !is_rule)) {
      at = type_of_elements(at);
    } else {
      // A reserved word that is not escaped selects its field, but has no size.
      const Type::Field* field = at->field(step);
      at = field != nullptr && field->name == step ? field->type.get() : nullptr;
    }
  }
  return at;
}

std::optional<Range> SchemaPath::size(const Environment& environment) const {
  return declared_size(declared(environment));
}

std::optional<Range> SchemaPath::element_size(const Environment& environment) const {
  return declared_size(type_of_elements(declared(environment)));
}

}  // namespace skerry::cel
