// Delivers signals through a pipe, so that a loop can poll for them together with other descriptors.
#pragma once
#include <functional>
#include <string>

namespace panal::cli {

// Catches a set of signals for its lifetime, and makes fd() readable when one arrives. All instances share
// one pipe, so each also delivers the signals of the others. The destructor restores the default actions, not
// the previous handlers.
class SignalPipe {
 public:
  enum class Set {
    kAll,         // every signal that can be forwarded to a container
    kInterrupts,  // SIGINT and SIGTERM
    kResize,      // SIGWINCH
  };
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
