// Makes text from outside (an event, a chart's error, a server's warning) safe for a terminal or a log.
//
// ESC becomes "^[" and CR "\r", as in kubectl. Every other control character but LF and tab, including DEL and the C1
// controls, becomes "\u00XX", so JSON keeps its meaning. A byte from 0x80 to 0x9f that is not part of a UTF-8
// character, which an 8-bit terminal takes for a C1 control, becomes "\xXX".
#pragma once

#include <ostream>
#include <streambuf>
#include <string>
#include <string_view>

namespace skerry {

std::string escape_for_terminal(std::string_view text);

// Escapes text that arrives in pieces, which may end inside a UTF-8 character.
class TerminalEscaper {
 public:
  std::string escape(std::string_view piece);
  // Returns what is left of an incomplete character.
  std::string finish();

 private:
  std::string incomplete_;
};

// Writes to `target` through a TerminalEscaper, without a buffer of its own.
class EscapingStream final : private std::streambuf, public std::ostream {
 public:
  explicit EscapingStream(std::ostream& target) : std::ostream(this), target_(target) {}
  ~EscapingStream() override;
  EscapingStream(const EscapingStream&) = delete;
  EscapingStream& operator=(const EscapingStream&) = delete;

  std::ostream& target() const { return target_; }

 private:
  std::streamsize xsputn(const char* text, std::streamsize size) override;
  int overflow(int c) override;
  int sync() override;

  std::ostream& target_;
  TerminalEscaper escaper_;
};

// Returns the target of an EscapingStream, and any other stream as it is. For data, such as the output of a container.
std::ostream& unescaped(std::ostream& stream);

}  // namespace skerry
