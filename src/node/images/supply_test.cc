#include <doctest/doctest.h>
#include <stdlib.h>
#include <unistd.h>

#include <random>

#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/images/difference_maker.h"
#include "node/images/offers.h"
#include "node/images/patch.h"
#include "node/runtime/layer.h"

using namespace skerry;
using namespace skerry::supply;

namespace {

struct Scratch {
  Scratch() { REQUIRE(mkdtemp(path.data())); }
  ~Scratch() { (void)os::remove_tree(path); }
  std::string path = "/tmp/skerry-supply-XXXXXX";
};

std::string noise(size_t size, unsigned seed) {
  std::mt19937 random(seed);
  std::string bytes(size, '\0');
  for (char& c : bytes) c = static_cast<char>(random());
  return bytes;
}

runtime::ByteSink into(std::string& text) {
  return [&text](std::string_view bytes) { return text += bytes, Status(); };
}

}  // namespace

TEST_CASE("supply: a tag takes a source or two nodes, and none of that rank who says otherwise") {
  const auto node = [](const char* name, const char* config) { return Offer{name, false, config}; };
  const auto source = [](const char* name, const char* config) { return Offer{name, true, config}; };
  const auto newcomer = [](const char* name) { return Offer{.node = name, .config = "x", .is_newcomer = true}; };
  const struct {
    std::vector<Offer> offers;
    const char* believed;
  } rows[] = {
      {{}, ""},
      {{node("a", "x")}, ""},
      {{node("a", "x"), node("a", "x")}, ""},
      {{node("a", "x"), node("b", "")}, ""},
      {{node("a", "x"), newcomer("b"), newcomer("c")}, ""},
      {{node("a", "x"), node("b", "x"), newcomer("c")}, "x"},
      {{node("a", "x"), node("b", "x"), source("s", "")}, "x"},
      {{node("a", "x"), node("b", "x"), node("c", "y")}, ""},
      {{node("a", "x"), node("b", "x"), source("s", "y")}, "y"},
      {{source("s", "x"), source("t", "y")}, ""},
  };
  for (const auto& row : rows) {
    const auto chosen = believed_offer(*runtime::parse_reference("app:1"), row.offers);
    CHECK((chosen ? row.offers[*chosen].config : "") == row.believed);
  }
}

TEST_CASE("supply: a digest is believed of anybody whose manifests lead from it to his configuration") {
  const Json manifest = {{"config", {{"digest", crypt::sha256_digest("{}")}}}, {"layers", Json::array()}};
  const Json platform = {{"os", "linux"}, {"architecture", runtime::machine_architecture()}};
  const Json index = {
      {"manifests", Json::array({{{"digest", crypt::sha256_digest(manifest.dump())}, {"platform", platform}}})}};
  const auto reference = *runtime::parse_reference("app@" + crypt::sha256_digest(index.dump()));
  const auto believed = [&](const std::string& config, const std::vector<std::string>& manifests) {
    Offer offer = read_offer("a", Json{{"config", config}, {"manifests", manifests}}.dump());
    offer.is_source = true;
    return believed_offer(reference, {offer}).has_value();
  };
  CHECK(believed("{}", {index.dump(), manifest.dump()}));
  CHECK(!believed("{ }", {index.dump(), manifest.dump()}));
  CHECK(!believed("{}", {index.dump(), manifest.dump(1)}));
  CHECK(!believed("{}", {manifest.dump()}));
  CHECK(!believed("", {index.dump()}));
  CHECK(!believed("{}", {}));
}

TEST_CASE("supply: a neighbour of another architecture does not say what a tag means here") {
  const auto config_for = [](const std::string& architecture) {
    return Json{{"os", "linux"}, {"architecture", architecture}}.dump();
  };
  const auto manifest_for = [&](const std::string& architecture) {
    return Json{{"schemaVersion", 2},
                {"config", {{"digest", crypt::sha256_digest(config_for(architecture))}, {"size", 2}}},
                {"layers", Json::array()}}
        .dump();
  };
  // The third runs here too, except on armhf, but the registry would not choose it.
  const std::string own = runtime::machine_architecture(), foreign = "s390x", narrow = own == "amd64" ? "386" : "arm";
  Json index = {{"schemaVersion", 2}};
  for (const std::string& architecture : {foreign, narrow, own})
    index["manifests"].push_back({{"digest", crypt::sha256_digest(manifest_for(architecture))},
                                  {"platform", {{"os", "linux"}, {"architecture", architecture}}}});
  const auto offer = [&](const std::string& architecture, const std::vector<std::string>& manifests) {
    Offer read = read_offer(architecture, Json{{"config", config_for(architecture)}, {"manifests", manifests}}.dump());
    read.is_source = true;
    return read;
  };
  const auto pulled = [&](const std::string& architecture) {
    return offer(architecture, {index.dump(), manifest_for(architecture)});
  };
  const auto tag = *runtime::parse_reference("app:1");
  CHECK(believed_offer(tag, {pulled(own)}));
  CHECK(believed_offer(tag, {offer(own, {})}));
  CHECK(!believed_offer(tag, {pulled(foreign)}));
  CHECK(!believed_offer(tag, {offer(foreign, {})}));
  CHECK(believed_offer(tag, {pulled(narrow)}).has_value() == (narrow == own));
  CHECK(believed_offer(tag, {pulled(foreign), pulled(own)}).value_or(0) == 1);
  const Offer imported = offer(foreign, {manifest_for(foreign)});
  CHECK(!believed_offer(tag, {imported}));
  CHECK(believed_offer(*runtime::parse_reference("app@" + crypt::sha256_digest(manifest_for(foreign))), {imported}));
}

TEST_CASE("supply: the base of a difference is the layer at the same place, or the nearest in size") {
  const auto layers = [](std::initializer_list<uint64_t> sizes) {
    std::vector<runtime::Descriptor> all;
    for (const uint64_t size : sizes) all.emplace_back().size = size;
    return all;
  };
  CHECK(choose_base(layers({10, 500}), {0, 1}, layers({480, 20}), 0) == 0);
  CHECK(choose_base(layers({10, 500}), {0, 1}, layers({480, 20, 5}), 0) == 1);
  CHECK(choose_base(layers({10, 500}), {0}, layers({480, 20}), 1) == 0);
}

TEST_CASE("supply: a difference is small, and leads to the digest or to an error") {
  const Scratch dir;
  const std::string was = noise(3'000'000, 1), is = was.substr(0, 1000) + "new" + was.substr(2000);
  const std::string old_file = dir.path + "/old", new_file = dir.path + "/new", file = dir.path + "/patch";
  REQUIRE(os::write_file_atomic(old_file, was));
  REQUIRE(os::write_file_atomic(new_file, is));
  std::string patch;
  REQUIRE(make_patch(old_file, new_file, into(patch)));
  CHECK(patch.size() < 2000);
  const auto applies = [&](const std::string& bytes) {
    REQUIRE(os::write_file_atomic(file, bytes));
    return apply_patch(old_file, file, dir.path + "/out", crypt::sha256_digest(is)).has_value();
  };
  CHECK(applies(patch));
  CHECK(!applies(patch.substr(0, patch.size() / 2)));
  CHECK(!applies("no frame at all"));
  CHECK(!applies(""));
  REQUIRE(os::write_file_atomic(old_file, noise(was.size(), 2)));
  CHECK(!applies(patch));
}

TEST_CASE("supply: what GNU tar writes in any format is made again from the unpacked files") {
  if (geteuid() != 0) {
    MESSAGE("skipped: unpacking needs root");
    return;
  }
  const Scratch dir;
  const std::string in = dir.path + "/in/";
  REQUIRE(os::make_dirs(in + "folder"));
  // Sizes around the blocks of tar and of the reader.
  for (const size_t size : {0, 1, 511, 512, 513, 128'000, 131'072, 400'000})
    REQUIRE(os::write_file_atomic(in + "folder/" + std::string(150, 'n') + std::to_string(size), noise(size, 3), 0644,
                                  os::Durability::kProcess));
  const std::string odd = "cd " + in + " && echo x >a && ln a b && ln -s a c && echo y >.wh.gone && echo z >holes && " +
                          "truncate -s 1M holes && echo z >>holes";
  REQUIRE(system(odd.c_str()) == 0);
  for (const std::string format : {"gnu", "posix"}) {
    const std::string tar = dir.path + "/" + format + ".tar", out = dir.path + "/" + format, recipe = out + ".recipe";
    REQUIRE(system(("tar -S --format " + format + " -C " + in + " -cf " + tar + " .").c_str()) == 0);
    REQUIRE(os::make_dirs(out));
    const auto layer = runtime::unpack_layer(runtime::file_source(tar), out, {}, {}, recipe);
    REQUIRE(layer);
    std::string again;
    REQUIRE(runtime::rebuild_tar(recipe, out, layer->diff_id, into(again)));
    CHECK((again == *os::read_file(tar)));
    CHECK(os::read_file(recipe)->size() < 3000);
    REQUIRE(os::write_file_atomic(out + "/a", "y\n"));
    REQUIRE(os::write_file_atomic(out + "/b", "y\n"));
    CHECK(!runtime::rebuild_tar(recipe, out, layer->diff_id, into(again)));
  }
}
