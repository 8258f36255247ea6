// Signals of this process as a descriptor that can be waited on.
#pragma once
#include <functional>
#include <string>

namespace panal::cli {

/// While it lives, the signals that end or resize a program come as bytes, their numbers, out of fd().
class SignalPipe {
 public:
  enum class Set {
    kAll,
    kInterrupts,
    kResize
  };  // kEnds: INT and TERM; the size of the terminal is always among them
  explicit SignalPipe(Set set);
  ~SignalPipe();
  SignalPipe(const SignalPipe&) = delete;
  int fd() const;
  /// 0: none.
  int next();

 private:
  std::string caught_;
};

/// "INT" of SIGINT.
std::string signal_name(int signal_number);

}  // namespace panal::cli
