// Delivers signals through a pipe, so that a loop can poll for them together with other descriptors.
#pragma once
#include <functional>
#include <string>

namespace panal::cli {

// Catches a set of signals for its lifetime, and makes fd() readable when one arrives.
class SignalPipe {
 public:
  // kInterrupts is SIGINT and SIGTERM. Every set also includes SIGWINCH.
  enum class Set { kAll, kInterrupts, kResize };
  explicit SignalPipe(Set set);
  ~SignalPipe();
  SignalPipe(const SignalPipe&) = delete;
  int fd() const;
  // Returns the next pending signal, or 0 if there is none.
  int next();

 private:
  std::string caught_;
};

// Returns a name such as "INT" for SIGINT.
std::string signal_name(int signal_number);

}  // namespace panal::cli
