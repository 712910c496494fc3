// render() in a process of its own, which the kernel bounds (lib/os/confinement.h): for files that may be hostile.
//
// The process is this executable, started for one rendering or session. It has a socket (channel.h) and nothing else:
//
//   server: the job, with the tree's listing unless the child has it from an earlier job
//   child:  {ask: file, remote, lookup or namespaced, words}   server: {value} or {error}   any number of times
//   child:  {object, origin} for each, and then the rest of Rendered; or {error}
//
// The server believes it no more than it believes the files.
#pragma once

#include "delivery/render/render.h"
#include "lib/os/fd.h"

namespace skerry::render {

inline constexpr char kChildCommand[] = "__render";
// `skerry __render MEMORY_BYTES PROCESSOR_SECONDS`, with the socket as its standard input.
[[noreturn]] void child_main(int argc, char** argv);

struct Limits {
  size_t memory_bytes = 0;
  size_t weight = 0;           // of the result, which the server has to hold (objects.h)
  seconds processor_time{60};  // a small board needs much of it for a chart's keys
  milliseconds time = seconds(300);

  // For a server that may use so much memory.
  static Limits for_memory(uint64_t bytes);
};

// The simulation has one that starts no process.
class Renderer {
 public:
  explicit Renderer(Limits limits) : limits_(limits) {}
  virtual ~Renderer() = default;

  // As render(), from any thread; the functions of `cluster` are called on that one. An error shows none of `secrets`.
  virtual Result<Rendered> render(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster,
                                  const std::vector<std::string>& secrets = {}) const = 0;
  const Limits& limits() const { return limits_; }

  // Renderings fail at once, those that run and all later ones.
  virtual void stop() = 0;
  virtual bool stopped() const = 0;
  // A renderer for one thread at a time that may keep its process while the files are the same. Its renderings can
  // see each other's inputs, so they must have no secrets. It does not outlive this one. Null: use this one.
  virtual std::unique_ptr<Renderer> session() const { return nullptr; }

 protected:
  const Limits limits_;
};

class IsolatedRenderer final : public Renderer {
 public:
  // `command` is for tests.
  explicit IsolatedRenderer(Limits limits, std::vector<std::string> command = {"/proc/self/exe", kChildCommand});

  Result<Rendered> render(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster,
                          const std::vector<std::string>& secrets = {}) const override;
  void stop() override;
  bool stopped() const override;
  std::unique_ptr<Renderer> session() const override;

 private:
  struct Child;
  class Session;

  // Starts `child` if it is null, and ends it unless it has answered.
  Result<Rendered> render_in(std::unique_ptr<Child>& child, const tree::Tree& files, const Recipe& recipe,
                             const Cluster& cluster, const std::vector<std::string>& secrets) const;
  Result<std::unique_ptr<Child>> start_child() const;
  Status wait(int socket, short events, std::chrono::steady_clock::time_point deadline) const;
  Error explain(const Error& trouble, int exit_code) const;

  const std::vector<std::string> command_;
  const os::Fd stop_;  // an eventfd
};

inline constexpr int kExitOutOfMemory = 3;  // of the child

}  // namespace skerry::render
