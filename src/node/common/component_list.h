// ComponentList: the components of a node or a server, which start in the order of the list and stop in the reverse
// order.
//
// The list owns nothing. Its owner constructs the components, adds them, and declares the list as its last member.
// Every component, including every executor, has then stopped before the first one is destroyed, so posted work and
// watch handlers may refer to any of them. A component must tolerate calls from the others before its start and after
// its stop.
//
// Not thread-safe.
#pragma once

#include <concepts>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "lib/base/result.h"

namespace skerry::agent {

class ComponentList {
 public:
  ComponentList() = default;
  explicit ComponentList(const char* log_name) : log_name_(log_name) {}
  ComponentList(const ComponentList&) = delete;
  ComponentList& operator=(const ComponentList&) = delete;
  ~ComponentList() { stop(); }

  // Appends a component, before start(). `name` is a string literal for the debug log. `start` returns void or Status.
  // `stop` is called only if `start` has succeeded.
  template <std::invocable Start>
  void add(const char* name, Start start, std::function<void()> stop) {
    const auto run = [start]() -> Status {
      if constexpr (std::same_as<decltype(start()), void>) {
        start();
        return {};
      } else {
        return start();
      }
    };
    append({name, run, std::move(stop)});
  }

  // Appends an object that has start() and stop().
  template <class T>
  void add(const char* name, T& component) {
    const auto start = [&component] { return component.start(); };
    add(name, start, [&component] { component.stop(); });
  }

  // Appends a step of the start that leaves nothing to stop.
  template <std::invocable Start>
  void add_start(const char* name, Start start) {
    add(name, std::move(start), nullptr);
  }

  // Appends a component that works on demand from its construction on, such as an executor. It is stopped even if the
  // start never reaches it.
  void add_stop(const char* name, std::function<void()> stop);

  // Starts the components, once. If one fails, this stops the list and returns that component's error.
  Status start();
  // Later calls do nothing.
  void stop();

 private:
  struct Component {
    const char* name;
    std::function<Status()> start;
    std::function<void()> stop;
  };
  void append(Component component);

  const char* log_name_ = "node";
  std::vector<Component> components_;
  size_t started_ = 0;   // The number of components that start() has passed.
  bool closed_ = false;  // Whether start() or stop() has been called.
};

}  // namespace skerry::agent
