// SchemaRules: what x-kubernetes-validations of a custom kind's schema ask of its objects, compiled.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "kube/api/schema.h"
#include "lib/base/error.h"
#include "lib/json/json.h"

namespace skerry::api {

class SchemaRules {
 public:
  SchemaRules();
  ~SchemaRules();
  SchemaRules(SchemaRules&&) noexcept;
  SchemaRules& operator=(SchemaRules&&) noexcept;

  // Those of a schema's root, which they do not need any more then. What is wrong with them, and what would cost too
  // much, is added to `faults` with its path below `path`; such rules are left out.
  static SchemaRules compile(const Schema& schema, const std::string& path, std::vector<ErrorCause>& faults);
  bool empty() const { return root_ == nullptr; }

  // What is wrong with an object. `old`: what it was, null on create. Where nothing changed, no rule is broken but
  // those that ask for oldSelf.
  std::vector<ErrorCause> validate(const Json& object, const Json* old) const;
  // What is wrong with the defaults of the schema of which they were compiled.
  std::vector<ErrorCause> validate_defaults(const Schema& schema, const std::string& path) const;

 private:
  struct Place;
  class Reader;
  class Check;
  std::unique_ptr<Place> root_;
};

}  // namespace skerry::api
