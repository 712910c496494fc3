#include "app/config/options.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "app/commands/command_table.h"
#include "app/commands/containers.h"
#include "lib/base/strings.h"

using namespace skerry;
using app::Options;

namespace {

struct Folder {
  std::string path;
  Folder() {
    char name[] = "/tmp/skerry-options-XXXXXX";
    path = mkdtemp(name);
  }
  ~Folder() { std::filesystem::remove_all(path); }
  std::string write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(path + "/" + name).parent_path());
    std::ofstream(path + "/" + name) << text;
    return path + "/" + name;
  }
};

std::string read(const std::string& path) {
  std::ifstream in(path);
  std::stringstream s;
  s << in.rdbuf();
  return s.str();
}

using Environment = std::map<std::string, std::string>;

}  // namespace

TEST_CASE("options: later sources win; drop-ins may add to lists") {
  Folder f;
  std::string config = f.write(
      "config.yaml", "data-dir: /from/file\nhttps-listen-port: 1000\ntls-san: [a, b]\nmax-pods: 5\nnode-label: x=y\n");
  f.write("config.yaml.d/20-more.yaml", "https-listen-port: 2000\ntls-san+: c\n");
  f.write("config.yaml.d/10-less.yml", "https-listen-port: 1500\nnode-label: [z=1]\n");
  f.write("config.yaml.d/30-ignored.txt", "nonsense");
  Options o(app::server_options());
  REQUIRE(o.load({"--config", config, "-d", "/from/flag", "--debug", "--node-taint=a:NoSchedule,b:NoExecute",
                  "--node-taint", "c:NoSchedule", "word"},
                 Environment{{"SKERRY_MAX_PODS", "7"}, {"SKERRY_DATA_DIR", "/from/env"}, {"SKERRY_BIND_ADDRESS", ""}}));
  CHECK(o.text("data-dir") == "/from/flag");
  CHECK(o.number("https-listen-port") == 2000);
  CHECK(o.number("max-pods") == 7);
  CHECK(o.list("tls-san") == std::vector<std::string>{"a", "b", "c"});
  CHECK(o.list("node-label") == std::vector<std::string>{"z=1"});
  CHECK(o.list("node-taint") == std::vector<std::string>{"a:NoSchedule", "b:NoExecute", "c:NoSchedule"});
  CHECK(o.flag("debug"));
  CHECK(o.text("bind-address") == "0.0.0.0");
  CHECK(!o.given("bind-address"));
  CHECK(o.rest() == std::vector<std::string>{"word"});
}

TEST_CASE("options: commands beside server and agent read the configuration of either") {
  Folder f;
  for (const char* text : {"write-kubeconfig: /x\ndata-dir: /d\n", "server: https://x:6443\ndata-dir: /d\n"}) {
    Options o(app::all_options());
    REQUIRE(o.load({"--config", f.write("config.yaml", text)}, {}));
    CHECK(o.text("data-dir") == "/d");
  }
}

TEST_CASE("options: every document of a file takes effect") {
  Folder f;
  Options o(app::server_options());
  REQUIRE(o.load({"--config", f.write("config.yaml", "---\nmax-pods: 5\n---\nhttps-listen-port: 6444\n")}, {}));
  CHECK(o.number("max-pods") == 5);
  CHECK(o.number("https-listen-port") == 6444);
}

TEST_CASE("options: what is wrong is named with its place") {
  Folder f;
  struct {
    const char *text, *complaint;
  } rows[] = {
      {"data-dri: /x\n", "config.yaml:1: unknown setting \"data-dri\" (did you mean \"data-dir\"?)"},
      {"data-dir: /x\nzebra: 1\n", "config.yaml:2: unknown setting \"zebra\""},
      {"kubeconfig: /x\n", "(did you mean \"write-kubeconfig\"?)"},
      {"debug: true\n\nkubelet-port: 70000\n",
       "config.yaml:3: kubelet-port must be a port from 0 to 65535, not \"70000\""},
      {"max-pods: -1\n", "max-pods must be 0 or greater, not \"-1\""},
      {"service-proxy: iptables\n", "config.yaml:1: service-proxy must be auto, ebpf or nftables, not \"iptables\""},
      {"node-monitor-grace-period: 40\n",
       "node-monitor-grace-period must be a duration from 100ms to 24h, such as 40s, not \"40\""},
      {"node-monitor-grace-period: 0s\n", "must be a duration from 100ms to 24h"},
      {"debug: true\ndebug: false\n", "config.yaml:2: debug is already set in line 1"},
      {"tls-san:\n- a\n- [b]\n", "config.yaml:3: tls-san must be a list of plain values"},
      {"data-dir:\n", "config.yaml:1: data-dir has no value"},
      {"debug:\n", "config.yaml:1: debug has no value"},
      {"config: /x\n", "config cannot be set in a configuration file"},
      {"debug: true\nhttps-listen-port: soon\n", "config.yaml:2: https-listen-port must be a number, not \"soon\""},
      {"debug: maybe\n", "debug must be true or false, not \"maybe\""},
      {"data-dir: [a, b]\n", "data-dir takes one value, not a list"},
      {"data-dir+: a\n", "data-dir is not a list. Remove the '+'"},
      {"tls-san: {a: b}\n", "tls-san must be a list of plain values, not a mapping"},
      {"- a\n", "config.yaml:1: a configuration file must be a mapping of settings"},
      {"a: [\n", "config.yaml:"},
      {" debug: false\nmax-pods: 5\n", "config.yaml:2: "},
      {"debug: true\n---\ndebug: false\n", "config.yaml:3: debug is already set in line 1"},
      {"node-name: \"till\nmax-pods: 5\n", "config.yaml:1: found unexpected end of stream"},
      {"token: !secret\n", "config.yaml:1: token: put a value that starts with '!' in quotes"},
  };
  for (auto& r : rows) {
    std::string config = f.write("config.yaml", r.text);
    Options o(app::server_options());
    auto loaded = o.load({"--config", config}, {});
    REQUIRE(!loaded);
    CAPTURE(loaded.error().message);
    CHECK(loaded.error().message.find(r.complaint) != std::string::npos);
  }
  auto complaint = [](std::vector<std::string> args, Environment env = {}) {
    Options o(app::agent_options());
    auto loaded = o.load(args, env);
    return loaded ? std::string() : loaded.error().message;
  };
  CHECK(complaint({"--data-dri=x"}) == "unknown flag --data-dri (did you mean \"data-dir\"?)");
  CHECK(complaint({"--write-kubeconfig", "x"}).find("unknown flag") == 0);  // the server's
  CHECK(complaint({"--data-dir"}) == "--data-dir needs a value");
  CHECK(complaint({"--config", "/no/such/file"}) == "cannot read configuration file /no/such/file");
  CHECK(complaint({}, {{"SKERRY_CONFIG_FILE", "/no/such/file"}}) == "cannot read configuration file /no/such/file");
  CHECK(complaint({"--max-pods=many"}) == "--max-pods: max-pods must be a number, not \"many\"");
}

// Setting -> its line in the annotated example, commented out or not.
std::map<std::string, std::string> settings_in(const std::string& text) {
  std::map<std::string, std::string> out;
  std::istringstream lines(text);
  std::string line;
  while (std::getline(lines, line)) {
    if (line.starts_with("#")) line = line.substr(1);
    size_t colon = line.find(':');
    if (colon == std::string::npos || colon == 0 ||
        line.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != colon || line[0] == '-')
      continue;
    CHECK_MESSAGE(out.emplace(line.substr(0, colon), line).second, line);
  }
  return out;
}

TEST_CASE(
    "options: the annotated example is a valid configuration and names every setting with its default, and nothing "
    "else") {
  const std::string example = "config/config.yaml";
  REQUIRE(std::filesystem::exists(example));
  Options o(app::server_options());
  auto loaded = o.load({"--config", example}, {});
  REQUIRE_MESSAGE(loaded, (loaded ? "" : loaded.error().message));
  CHECK(read("config/skerry.yaml") == read(example));

  const std::string text = read(example);
  auto named = settings_in(text);
  for (auto& option : app::all_options())
    if (option.name != "config") CHECK_MESSAGE(named.erase(std::string(option.name)) == 1, std::string(option.name));
  for (auto& [name, line] : named) FAIL_CHECK("no such setting: " << line);

  // With the comments taken off, it still is, and says what the defaults are.
  Folder f;
  std::string open, line;
  std::istringstream lines(text);
  while (std::getline(lines, line))
    open += (line.size() > 1 && line[0] == '#' && line[1] != ' ' ? line.substr(1) : line) + "\n";
  Options all(app::all_options()), none(app::all_options());
  auto reloaded = all.load({"--config", f.write("config.yaml", open)}, {});
  REQUIRE_MESSAGE(reloaded, (reloaded ? "" : reloaded.error().message));
  REQUIRE(none.load({"--config", f.write("empty.yaml", "")}, {}));
  for (auto& option : app::all_options()) {
    if (option.name == "config") continue;
    CAPTURE(std::string(option.name));
    CHECK(all.text(option.name) == none.text(option.name));
  }
}

TEST_CASE("options: a renamed setting works under both names as a flag, a key and a variable") {
  Folder f;
  const auto deltas = [&](std::vector<std::string> args, const std::string& file, const Environment& variables) {
    Options o(app::server_options());
    args.insert(args.end(), {"--config", f.write("config.yaml", file)});
    const Status loaded = o.load(args, variables);
    CHECK(app::strange_variables(o, variables).empty());
    return loaded ? join(o.list("image-deltas"), " ") : loaded.error().message;
  };
  CHECK(deltas({"--image-deltas=a", "--image-differences", "b"}, "", {}) == "a b");
  CHECK(deltas({}, "image-deltas: a\nimage-differences+: b\n", {}) == "a b");
  CHECK(deltas({}, "image-differences: [a, b]\n", {}) == "a b");
  CHECK(deltas({}, "image-deltas: a\n", {{"SKERRY_IMAGE_DIFFERENCES", "b"}}) == "b");
  CHECK(deltas({}, "", {{"SKERRY_IMAGE_DELTAS", "a"}, {"SKERRY_IMAGE_DIFFERENCES", "b"}}) == "a");
  CHECK(deltas({}, "image-deltas: a\nimage-differences: b\n", {}).ends_with("is already set in line 1"));
  for (const char* flag : {"--max-size=1Gi", "--room=1Gi"}) {
    Options o(app::swap_options());
    REQUIRE(o.load({"--config=/dev/null", flag}, {}));
    CHECK(o.text("max-size") == "1Gi");
  }
}

TEST_CASE("options: disabling local-changes gives the value that older servers store and compare") {
  for (const char* flag : {"--disable=gitops,local-changes", "--disable=gitops,on-site"}) {
    Options o(app::server_options());
    REQUIRE(o.load({"--config=/dev/null", flag}, {}));
    CHECK(o.list("disable") == std::vector<std::string>{"gitops", "on-site"});
  }
}

TEST_CASE("options: docs/from-k3s.md promises only settings and commands that there are") {
  const std::string page = read("docs/from-k3s.md");
  const size_t begin = page.find("\n## Settings that are the same"), end = page.find("\n## ", begin + 1);
  REQUIRE(end != std::string::npos);
  const Options options(app::all_options());
  size_t names = 0;
  for (size_t at = page.find("\n| `", begin); at < end; at = page.find("\n| `", at + 1)) {
    const std::string row = page.substr(at + 3, page.find(" | ", at + 3) - at - 3);
    for (size_t from = row.find('`'); from != std::string::npos; from = row.find('`', row.find('`', from + 1) + 1)) {
      const std::string name = row.substr(from + 1, row.find('`', from + 1) - from - 1);
      CHECK_MESSAGE(options.has(name), name);
      ++names;
    }
  }
  CHECK(names > 20);
  for (size_t at = page.find("`skerry "); at != std::string::npos; at = page.find("`skerry ", at + 1)) {
    const std::string name = page.substr(at + 8, page.find_first_of("` ", at + 8) - at - 8);
    CHECK_MESSAGE(app::find_command(name) != nullptr, name);
  }
}

TEST_CASE("options: all mistakes in a file are reported together") {
  Folder f;
  Options o(app::server_options());
  const std::string config = f.write("config.yaml", "dokcer: true\nmax-pods: 9\nmax-pdos: 1\n");
  CHECK(o.load({"--config", config}, {}).error().message ==
        config + ":1: unknown setting \"dokcer\" (did you mean \"docker\"?)\n" + config +
            ":3: unknown setting \"max-pdos\" (did you mean \"max-pods\"?)");
}

TEST_CASE("options: variables without effect are named, by install.sh too, which knows all settings") {
  const Environment set = {{"SKERRY_URLL", "x"}, {"SKERRY_TOKEN", "x"},       {"SKERRY_PEER_PORT", "1"},
                           {"SKERRY_EMPTY", ""}, {"SKERRY_CONFIG_FILE", "x"}, {"SKERRY_RELEASE_URL", "x"},
                           {"PATH", "x"}};
  CHECK(app::strange_variables(Options(app::agent_options()), set) ==
        std::vector<std::string>{"SKERRY_PEER_PORT is ignored: it does not apply to this command",
                                 "SKERRY_URLL is not a setting (did you mean \"SKERRY_URL\"?)"});
  CHECK(app::strange_variables(Options(app::server_options()), set).size() == 1);

  const std::string script = read("install.sh");
  const size_t begin = script.find("\nsettings=\"") + 11;
  REQUIRE(begin > 11);
  std::istringstream list(script.substr(begin, script.find('"', begin) - begin));
  std::set<std::string> known, there;
  for (std::string word; list >> word;) known.insert("SKERRY_" + word);
  for (auto& o : app::all_options()) {
    there.insert(app::variable_of(o));
    if (!o.alias.empty()) there.insert(app::variable_of(app::alias_of(o)));
  }
  CHECK(known == there);
}

TEST_CASE("docs: the security guarantees name tests that exist") {
  const std::string page = read("test/e2e/security/README.md");
  size_t tests = 0;
  for (size_t at = page.find('`'); at != std::string::npos; at = page.find('`', page.find('`', at + 1) + 1)) {
    const std::string name = page.substr(at + 1, page.find('`', at + 1) - at - 1);
    if (name.find('*') != std::string::npos || name.find(' ') != std::string::npos ||
        (name.find("src/") != 0 && name.find("test/") != 0))
      continue;
    CHECK_MESSAGE(std::filesystem::exists(name), name);
    ++tests;
  }
  CHECK(tests > 15);
}

TEST_CASE("options: switches may stand together, and a command line of something else ends the flags") {
  Options o(app::exec_options());
  o.end_flags_after(1);
  REQUIRE(o.load({"-it", "-n", "shop", "web", "ls", "-l", "--", "x"}, {}));
  CHECK(o.flag("stdin"));
  CHECK(o.flag("tty"));
  CHECK(o.text("namespace") == "shop");
  CHECK(o.rest() == std::vector<std::string>{"web", "ls", "-l", "--", "x"});
  Options dashes(app::exec_options());
  dashes.end_flags_after(1);
  REQUIRE(dashes.load({"web", "--", "ls", "-l"}, {}));
  CHECK(dashes.rest() == std::vector<std::string>{"web", "ls", "-l"});
  CHECK(!Options(app::exec_options()).load({"-ix", "web"}, {}));
}

TEST_CASE("options: files are forgiven where a command asks for it, and what is right in them is used") {
  Folder f;
  std::string config = f.write("config.yaml", "data-dri: /x\nrun-dir: /r\nmax-pods: many\n");
  f.write("config.yaml.d/1.yaml", "a: [\n");
  Options o(app::all_options());
  o.forgive_files();
  REQUIRE(o.load({"--config", config}, {}));
  CHECK(o.text("run-dir") == "/r");
  CHECK(o.number("max-pods") == 110);
  REQUIRE(o.file_errors().size() == 3);
  CHECK(o.file_errors()[0] == config + ":1: unknown setting \"data-dri\" (did you mean \"data-dir\"?)");
  CHECK(o.source("run-dir") == config + ":2");
  CHECK(!Options(app::all_options()).load({"--config", config}, {}));
}

TEST_CASE("options: a slip does not turn a switch on, or pass for a flag that was left out") {
  const std::vector<app::Option> table = {{"force", 0, app::OptionType::kBool, "false", "General", ""},
                                          {"selector", 'l', app::OptionType::kString, "", "General", ""}};
  const Status separate = Options(table).load({"--force", "false"}, {});
  REQUIRE_FALSE(separate);
  CHECK(separate.error().message.contains("--force=false"));
  Options options(table), without(table);
  REQUIRE(options.load({"--force=false", "-l", ""}, {}));
  CHECK_FALSE(options.flag("force"));
  CHECK_FALSE(options.check_not_empty("selector"));
  REQUIRE(without.load({}, {}));
  CHECK(without.check_not_empty("selector"));
}
