#include "node/runtime/artifact.h"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

#include "lib/base/testing/temp_dir.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/runtime/archive.h"
#include "node/runtime/artifact_store.h"
#include "node/runtime/origins.h"
#include "node/runtime/test_support.h"
#include "node/runtime/url_download.h"

namespace skerry::runtime {
namespace {

const std::string kSomeChecksum = crypt::sha256_digest("some");

// A store, and a directory in which real tools make the files that are added to it.
struct ArtifactRig {
  test_support::TempDir directory;
  std::unique_ptr<ImageStore> store = std::move(*ImageStore::open(directory.path() + "/images"));
  int fetches = 0;

  void run(const std::string& script) const {
    REQUIRE(std::system(("cd " + directory.path() + " && " + script).c_str()) == 0);
  }

  // Adds the file as if a URL with this end had provided it.
  Result<ImageInfo> add(const std::string& file, const std::string& url_end = "") {
    const std::string path = directory.path() + "/" + file;
    const std::string digest = TRY(crypt::sha256_of_file(path));
    const UrlImage url =
        TRY(parse_url_image("https://files.example/" + (url_end.empty() ? file : url_end) + "@" + digest));
    const auto fetch = [&](const ArtifactBlob&) -> Result<std::string> {
      ++fetches;
      return path;
    };
    return add_artifact(
        *store,
        {.blobs = {url.blob}, .digests = {url.name}, .key = url.key, .fetch = fetch, .removes_fetched_files = false});
  }

  std::string error_of_tar(const std::vector<testing::TarEntry>& entries) {
    REQUIRE(os::write_file_atomic(directory.path() + "/made.tar", testing::make_tar(entries)));
    const auto image = add("made.tar");
    return image ? "" : image.error().message;
  }

  std::string path(const ImageInfo& image, const std::string& name) const {
    return store->layer_directories(image.id)->at(0) + "/app/" + name;
  }
  struct stat status(const ImageInfo& image, const std::string& name) const {
    struct stat info {};
    REQUIRE(lstat(path(image, name).c_str(), &info) == 0);
    return info;
  }
};

bool cannot_unpack_layers() { return geteuid() != 0; }

Manifest manifest_with(const std::string& config_type, const std::string& layer_type, const std::string& annotations) {
  const std::string blob = R"("size":9,"digest":")" + kSomeChecksum + R"(","mediaType":")";
  return *parse_manifest(R"({"config":{)" + blob + config_type + R"("},"layers":[{)" + blob + layer_type +
                         R"(","annotations":{)" + annotations + "}}]}");
}

}  // namespace

TEST_CASE("artifact: the configuration's media type tells an artifact from an image") {
  const std::string layer = "application/vnd.oci.image.layer.v1.tar", empty = "application/vnd.oci.empty.v1+json";
  const auto title = [](const std::string& name) { return R"("org.opencontainers.image.title":")" + name + "\""; };
  CHECK_FALSE(manifest_with("application/vnd.oci.image.config.v1+json", layer, title("a")).is_artifact);
  CHECK(manifest_with("application/vnd.unknown.config.v1+json", layer, title("a")).is_artifact);
  CHECK(artifact_blobs(manifest_with(empty, layer, title("./bin/a")))->at(0) ==
        ArtifactBlob{kSomeChecksum, 9, ArtifactBlob::kFile, "bin/a"});
  CHECK(artifact_blobs(manifest_with(empty, "application/vnd.cncf.flux.content.v1.tar+gzip", ""))->at(0).format ==
        ArtifactBlob::kTar);
  CHECK_FALSE(artifact_blobs(manifest_with(empty, "application/vnd.in-toto+json", "")));
  for (const char* name : {"../a", "a/../../b", "/etc/passwd", ".wh.a", "a\\u0000b", "."})
    CHECK_MESSAGE(!artifact_blobs(manifest_with(empty, layer, title(name))), std::string(name));
}

TEST_CASE("artifact: images with unusual media types are still images") {
  CHECK_FALSE(manifest_with("text/html", "application/vnd.docker.image.rootfs.diff.tar.gzip", "").is_artifact);
  const Manifest untyped = manifest_with("application/vnd.oci.image.config.v1+json", "application/octet-stream", "");
  CHECK_FALSE(untyped.is_artifact);
  CHECK(untyped.layers.size() == 1);
}

TEST_CASE("artifact: an unusable one does not keep an archive's images out" * doctest::skip(cannot_unpack_layers())) {
  ArtifactRig rig;
  std::vector<testing::TarEntry> entries;
  const auto blob = [&](const std::string& bytes, const std::string& type) -> Json {
    entries.push_back({"blobs/sha256/" + crypt::sha256_hex(bytes), '0', bytes});
    return {{"mediaType", type}, {"digest", crypt::sha256_digest(bytes)}, {"size", bytes.size()}};
  };
  const auto manifest = [&](const Json& config, const Json& layer) {
    return blob(json::dump({{"config", config}, {"layers", Json::array({layer})}}),
                "application/vnd.oci.image.manifest.v1+json");
  };
  const std::string layer = testing::make_tar({{"bin/x", '0', "x"}});
  const std::string config = R"({"rootfs":{"diff_ids":[")" + crypt::sha256_digest(layer) + R"("]}})";
  const Json image_config = blob(config, "application/vnd.oci.image.config.v1+json");
  const Json image = manifest(image_config, blob(layer, "application/vnd.oci.image.layer.v1.tar"));
  const Json attestation = manifest(image_config, blob("{}", "application/vnd.in-toto+json"));
  const Json unusable = manifest(blob("{}", "application/vnd.oci.empty.v1+json"),
                                 blob(testing::make_tar({{".wh.x", '0', ""}}), "application/vnd.example.tar"));
  const auto import_of = [&](const Json& manifests) {
    std::vector<testing::TarEntry> all = entries;
    all.push_back({"index.json", '0', json::dump({{"schemaVersion", 2}, {"manifests", manifests}})});
    REQUIRE(os::write_file_atomic(rig.directory.path() + "/layout.tar", testing::make_tar(all)));
    return import_archive(*rig.store, rig.directory.path() + "/layout.tar");
  };
  const auto imported = import_of(Json::array({unusable, attestation, image}));
  REQUIRE_MESSAGE(imported, imported.error().message);
  REQUIRE(imported->size() == 1);
  CHECK(imported->at(0).id == crypt::sha256_digest(config));
  CHECK(import_of(Json::array({unusable})).error().message.find(".wh.") != std::string::npos);
}

TEST_CASE("artifact: the end of a URL decides its format") {
  const struct {
    std::string end;
    ArtifactBlob::Format format;
    std::string name;
  } rows[] = {{"a/till.jar", ArtifactBlob::kFile, "till.jar"},
              {"my%20tool?x=a.zip", ArtifactBlob::kFile, "my tool"},
              {"o/bin%2Ftool?alt=media", ArtifactBlob::kFile, "tool"},
              {"a.TAR.GZ", ArtifactBlob::kTar, ""},
              {"a.zip", ArtifactBlob::kZip, ""},
              {"disk.img.zst", ArtifactBlob::kCompressedFile, "disk.img"},
              {"a.tar.xz?archive=false", ArtifactBlob::kFile, "a.tar.xz"},
              {"?id=7&archive=tgz", ArtifactBlob::kTar, ""},
              {"get?archive=gz", ArtifactBlob::kCompressedFile, "get"}};
  for (const auto& row : rows) {
    CAPTURE(row.end);
    const auto image = parse_url_image("https://files.example/" + row.end + "@" + kSomeChecksum);
    REQUIRE(image);
    CHECK(image->blob == ArtifactBlob{kSomeChecksum, 0, row.format, row.name});
    CHECK(parse_url_image(image->name)->blob == image->blob);
  }
  for (const char* end : {"", "..", "%2e%2e", "a%2f", "a%2f..", ".gz", "a b", "a?archive=rar"})
    CHECK_MESSAGE(!parse_url_image("https://files.example/" + std::string(end) + "@" + kSomeChecksum),
                  std::string(end));
  for (const char* end : {"a", "a@sha256:12", "a?checksum=md5:d41d8cd98f00b204e9800998ecf8427e"})
    CHECK(parse_url_image(std::string("https://files.example/") + end).error().message.find("checksum") !=
          std::string::npos);
}

TEST_CASE("artifact: the name of a URL has no credentials") {
  const auto image = parse_url_image("https://me:p%40ss@files.example/a?t=1&checksum=" + kSomeChecksum + "&u=2");
  REQUIRE(image);
  CHECK(image->url == "https://files.example/a?t=1&u=2");
  CHECK(image->authorization == "Basic bWU6cEBzcw==");
  CHECK(image->name == "https://files.example/a@" + kSomeChecksum);
  CHECK(image->key != kOpenKey);
  CHECK(parse_url_image(image->name)->key == kOpenKey);
  CHECK(image_to_show("https://me:pass@files.example/a?t=1") == "https://files.example/a");
}

TEST_CASE("artifact: metadata addresses are always refused, and local ones unless they are configured") {
  const auto allows = [](const char* address, bool is_configured) {
    return check_download_address(*IpAddress::parse(address), is_configured).has_value();
  };
  for (const char* address :
       {"169.254.169.254", "::ffff:169.254.169.254", "64:ff9b::a9fe:a9fe", "fd00:ec2::254", "0.0.0.0"})
    CHECK_FALSE(allows(address, true));
  for (const char* address : {"127.0.0.1", "::1", "169.254.1.1", "fe80::1"})
    CHECK((allows(address, true) && !allows(address, false)));
  for (const char* address : {"192.168.1.5", "203.0.113.9", "fd12::1"}) CHECK(allows(address, false));
}

TEST_CASE("artifact: every archive format gives the same files, of root and without setuid" *
          doctest::skip(cannot_unpack_layers())) {
  ArtifactRig rig;
  rig.run(
      "mkdir -p in/bin && seq 99999 >in/bin/run && echo s >in/data && ln -s bin/run in/link && chmod 4700 in/bin/run"
      " && chmod 600 in/data && chmod 700 in/bin && tar -C in --owner 7 --group 8 -cf a.tar . && gzip -k a.tar"
      " && zstd -q a.tar && python3 -c 'import bz2; open(\"a.tar.bz2\", \"wb\").write(bz2.compress(open(\"a.tar\", "
      "\"rb\").read()))' && cd in && python3 -m zipfile -c ../a.zip bin data");
  std::set<std::string> tar_ids;
  for (const std::string file : {"a.tar", "a.tar.gz", "a.tar.zst", "a.tar.bz2", "a.zip"}) {
    CAPTURE(file);
    const auto image = rig.add(file);
    REQUIRE_MESSAGE(image, image.error().message);
    CHECK(*os::read_file(rig.path(*image, "bin/run")) == *os::read_file(rig.directory.path() + "/in/bin/run"));
    CHECK(rig.status(*image, "bin/run").st_mode == (S_IFREG | 0755));
    CHECK(rig.status(*image, "bin").st_mode == (S_IFDIR | 0755));
    CHECK(rig.status(*image, "data").st_mode == (S_IFREG | 0644));
    CHECK(rig.status(*image, "data").st_uid == 0);
    CHECK(rig.store->config(image->id)->entrypoint.empty());
    if (file == "a.zip") continue;
    CHECK(S_ISLNK(rig.status(*image, "link").st_mode));
    tar_ids.insert(image->id);
  }
  CHECK(tar_ids.size() == 1);
  rig.run("head -c 30000 a.tar.gz >cut.tar.gz && head -c 30000 a.zip >cut.zip");
  for (const char* file : {"cut.tar.gz", "cut.zip"}) CHECK(rig.add(file).error().is(Reason::kInvalid));
}

TEST_CASE("artifact: a single file is the entrypoint, and its image ID never changes" *
          doctest::skip(cannot_unpack_layers())) {
  ArtifactRig rig;
  rig.run("echo program >scale && gzip -k scale");
  const ImageInfo image = *rig.add("scale");
  const ImageConfig config = *rig.store->config(image.id);
  CHECK(config.is_artifact);
  CHECK(config.working_dir == "/app");
  CHECK(config.entrypoint == std::vector<std::string>{"./scale"});
  CHECK(rig.status(image, "scale").st_mode == (S_IFREG | 0755));
  CHECK(image.id == "sha256:2a93ada640fd91ee367f88f0bcd7f9f7bd9eb20db381e6b577c03de662535344");
  CHECK(rig.add("scale.gz")->id == image.id);
}

TEST_CASE("artifact: a zip keeps its times, and its program runs without a mode" *
          doctest::skip(cannot_unpack_layers())) {
  ArtifactRig rig;
  rig.run(
      "mkdir __MACOSX && echo attributes >__MACOSX/._run && echo '#!/bin/sh' >run && chmod 644 run"
      " && TZ=UTC touch -d '2024-02-29 13:14:16' run && TZ=UTC python3 -m zipfile -c a.zip run __MACOSX");
  const ImageInfo image = *rig.add("a.zip");
  CHECK(rig.status(image, "run").st_mode == (S_IFREG | 0755));
  CHECK(rig.status(image, "run").st_mtime == 1709212456);
  CHECK(rig.store->config(image.id)->entrypoint == std::vector<std::string>{"./run"});
}

TEST_CASE("artifact: a zip keeps names that are not ASCII, and a changed byte is noticed" *
          doctest::skip(cannot_unpack_layers())) {
  ArtifactRig rig;
  rig.run(R"sh(python3 -c 'import zipfile
with zipfile.ZipFile("a.zip", "w") as z: z.writestr("caf\xe9", "price=1")' && sed s/price=1/price=2/ a.zip >changed.zip)sh");
  CHECK(rig.status(*rig.add("a.zip"), "café").st_size == 7);
  CHECK(rig.add("changed.zip").error().message.find("wrong checksum") != std::string::npos);
}

TEST_CASE("artifact: a Zip64 archive may count no disks, as those of Windows do" *
          doctest::skip(cannot_unpack_layers())) {
  ArtifactRig rig;
  rig.run(R"sh(python3 -c 'import zipfile
zipfile.ZIP64_LIMIT = 1
with zipfile.ZipFile("a.zip", "w") as z: z.writestr("model", "weights")
with open("a.zip", "r+b") as f: f.seek(-26, 2); f.write(bytes(4))')sh");
  CHECK(rig.status(*rig.add("a.zip"), "model").st_size == 7);
}

TEST_CASE("artifact: a stored blob is not fetched again, and stays as private as it was" *
          doctest::skip(cannot_unpack_layers())) {
  ArtifactRig rig;
  rig.run("echo program >scale");
  const ImageInfo first = *rig.add("scale", "scale?token=1"), second = *rig.add("scale", "renamed");
  CHECK(first.id != second.id);
  CHECK(rig.fetches == 1);
  CHECK(keys_of(*rig.store, second.id) == keys_of(*rig.store, first.id));
  CHECK(rig.store->find("http://other.example/x/scale@" + crypt::sha256_digest("program\n"))->id == first.id);
  CHECK_FALSE(rig.store->find("https://files.example/scale@" + kSomeChecksum));
}

TEST_CASE("artifact: the zeros of a disk take no space" * doctest::skip(cannot_unpack_layers())) {
  ArtifactRig rig;
  rig.run(
      "truncate -s 30M disk.img && echo middle >>disk.img && truncate -s 80M disk.img && zstd -q disk.img"
      " && tar -Sczf disk.tgz disk.img");
  for (const char* file : {"disk.img.zst", "disk.tgz"}) {
    const auto image = rig.add(file);
    REQUIRE_MESSAGE(image, image.error().message);
    CHECK(*crypt::sha256_of_file(rig.path(*image, "disk.img")) ==
          *crypt::sha256_of_file(rig.directory.path() + "/disk.img"));
    CHECK(rig.status(*image, "disk.img").st_blocks < 2048);
  }
}

TEST_CASE("artifact: no entry of an archive ends outside the directory" * doctest::skip(cannot_unpack_layers())) {
  ArtifactRig rig;
  const auto says = [](const std::string& message, const char* words) {
    return message.find(words) != std::string::npos;
  };
  CHECK(says(rig.error_of_tar({{"a/../../usr/x", '0', "x"}}), "leads out of"));
  CHECK(says(rig.error_of_tar({{"a", '1', "../x"}}), "leads out of"));
  CHECK(says(rig.error_of_tar({{"up", '2', "/"}, {"up/usr/x", '0', "x"}}), "through a symbolic link"));
  CHECK(
      says(rig.error_of_tar({{"up", '2', "/"}, {"same", '1', "up"}, {"same/x", '0', "x"}}), "through a symbolic link"));
  CHECK(says(rig.error_of_tar({{"null", '3', ""}}), "contains no files"));
  CHECK(rig.store->list().empty());
  CHECK(rig.error_of_tar({{".", '2', "/"}, {"/usr/x", '0', "x"}}).empty());
  CHECK(*os::read_file(rig.path(rig.store->list().at(0), "usr/x")) == "x");
}

}  // namespace skerry::runtime
