// Wire: one connection of the proxy, to a client or to a pod, with what waits on either side of it.
//
// A wire reads, writes and closes only on its own turn. Others append to its output and ask for a turn, which comes
// before the loop sleeps again: so nobody is called back in the middle of his own work. The loop's thread only.
#pragma once

#include <list>

#include "lib/http/event_loop.h"
#include "lib/http/pressure.h"
#include "lib/http/transport.h"
#include "net/ingress/discard_timer.h"
#include "net/ingress/mesh_link.h"
#include "net/ingress/message.h"

namespace skerry::ingress {

class Wire;

// All wires of a loop. When together they hold more than `room`, the client that holds most loses some.
class Wires {
 public:
  static constexpr size_t kSocketBytes = 8 << 10;  // what the least of them counts for

  Wires(http::EventLoop& loop, size_t room) : loop(loop), room_(room) {}
  void take_turns();
  // From now on, clients are asked to send further requests over a new connection.
  void drain();
  // Closes the mesh's connections that it no longer allows, and gives those that wait for it a turn.
  void apply(const Mesh* mesh);
  bool draining() const { return draining_; }
  bool empty() const { return open_.empty(); }

  http::EventLoop& loop;

 private:
  friend class Wire;
  void make_room();

  const size_t room_;
  size_t held_ = 0;
  MonoTime next_warning_{};
  bool draining_ = false;
  std::list<Wire*> open_;
  std::vector<std::shared_ptr<Wire>> due_;
};

class Wire : public http::EventSource, public std::enable_shared_from_this<Wire> {
 public:
  Wire(Wires& wires, http::Transport transport) : wires_(wires), transport_(std::move(transport)) {}
  // The loop owns it from now on.
  void open(bool connecting);
  void want_turn();

 protected:
  // Its turn, whatever for: returns how much of the input is done with.
  virtual size_t work(std::string_view input) = 0;
  virtual MonoTime deadline() const = 0;  // asked after each turn
  virtual void on_late() { close(); }
  virtual void on_drained() {}  // the output is not backed up any more
  virtual void on_closed() = 0;
  // The one that has the last data for a peer whose own data is discarded.
  virtual Wire& delivering_wire() { return *this; }
  virtual std::string_view client() const = 0;  // the address for whose sake it is there
  virtual size_t bytes_kept() const = 0;        // beside input and output

  bool backed_up() const { return out_.size() >= kBacklogBytes; }
  MonoTime now() const { return wires_.loop.now(); }
  void close();
  void end_output() { ending_ = true; }  // once all is written
  // The same, and closes when the other side has: to close before would reset what it has not read.
  void leave() { ending_ = leaving_ = true; }
  // Of an exact wire: closes once the other side has acknowledged all, without waiting for its end.
  void close_when_written() { leaving_ = true; }
  // To a wire without a transport, which begins with `input`.
  void hand_over(Wire& heir, std::string_view input);
  void hand_over(Wire& heir) { hand_over(heir, in_); }  // between two turns
  void wait_for(uint32_t epoll_events);                 // ends a turn

  Wires& wires_;
  http::Transport transport_;
  std::unique_ptr<MeshLink> link_;  // Of a connection to a pod. It is established only when that is open.
  // Unless its output was ended, it is reset, so that a stream that is cut short does not look complete.
  bool is_exact_ = false;
  // Of an exact wire in the mesh: the rest waits for its reader, without a deadline unless that sends more.
  bool waits_for_reader_ = false;
  std::string out_;
  bool established_ = false;       // connected, and TLS agreed on
  bool ended_ = false;             // no more input will come
  bool has_close_notify_ = false;  // The end of its input is certain, even if it is broken.
  bool broken_ = false;            // by an error; what came before it can still be read
  MonoTime heard_{}, wrote_{};

 private:
  friend class Wires;
  void on_ready(uint32_t events) override;
  void on_wake() override;
  void on_deadline() override;
  void on_stop() override { close(); }

  virtual void turn();
  void establish();
  std::string_view read();
  void flush();
  void wait_for_more();
  void withdraw();
  bool wants_input() const { return !ended_ && in_.size() <= kMostHeadBytes; }
  void shut_down_output();
  size_t undelivered() const;
  bool has_left() const;
  void note_discarded(size_t bytes);
  void close_if_stalled();
  MonoTime due() const;

  std::string in_;
  std::list<Wire*>::iterator place_;
  size_t held_ = 0;
  DiscardTimer discarding_;
  uint32_t interest_ = 0;
  bool closed_ = false, has_turn_ = false, readable_ = false, writable_ = true;
  bool ending_ = false, output_ended_ = false, leaving_ = false;
};

// One that reads and writes by itself, and ends each turn with wait_for(). It is counted and timed as all others.
class BareWire : public Wire {
 public:
  using Wire::Wire;

 private:
  size_t work(std::string_view) final { return 0; }
  size_t bytes_kept() const final { return 0; }
};

}  // namespace skerry::ingress
