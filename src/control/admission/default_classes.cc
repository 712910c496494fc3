// DefaultStorageClass and DefaultIngressClass: what claims and Ingresses get that name no class.
#include "control/admission/plugins.h"
#include "kube/api/default_class.h"

namespace skerry::admission {
namespace {

class DefaultClass final : public Plugin {
 public:
  struct Kind {
    const char* plugin;
    api::Gvr gvr, classes;
    const char* field;  // of the spec
    const char* older;  // an annotation that names a class, too
    std::string (*default_of)(std::span<const api::ObjectPtr> classes);
  };
  DefaultClass(Reader reader, Kind kind) : reader_(std::move(reader)), kind_(std::move(kind)) {}
  std::string_view name() const override { return kind_.plugin; }

  Status mutate(Attempt& a, Json& object) override {
    if (!a.creates(kind_.gvr)) return {};
    // An empty name is one, too: no class at all.
    if (json::find(object, {"spec", kind_.field}).is_string() ||
        json::find(object, {"metadata", "annotations", kind_.older}).is_string())
      return {};
    if (std::string name = kind_.default_of(reader_.list(kind_.classes, "")); !name.empty())
      object["spec"][kind_.field] = name;
    return {};
  }

 private:
  const Reader reader_;
  const Kind kind_;
};

}  // namespace

std::unique_ptr<Plugin> make_default_storage_class(Reader reader) {
  return std::make_unique<DefaultClass>(std::move(reader),
                                        DefaultClass::Kind{"DefaultStorageClass",
                                                           api::kPersistentVolumeClaims,
                                                           {"storage.k8s.io", "v1", "storageclasses"},
                                                           "storageClassName",
                                                           "volume.beta.kubernetes.io/storage-class",
                                                           api::default_storage_class});
}

std::unique_ptr<Plugin> make_default_ingress_class(Reader reader) {
  return std::make_unique<DefaultClass>(std::move(reader),
                                        DefaultClass::Kind{"DefaultIngressClass",
                                                           {"networking.k8s.io", "v1", "ingresses"},
                                                           {"networking.k8s.io", "v1", "ingressclasses"},
                                                           "ingressClassName",
                                                           "kubernetes.io/ingress.class",
                                                           api::default_ingress_class});
}

}  // namespace skerry::admission
