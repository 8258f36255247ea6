// Names the Dockerfile in error messages. A caller that presents the location in its own way also receives
// the line and the message separately.
#pragma once
#include <string>
#include <string_view>

#include "base/result.h"

namespace panal {

struct SourceError {
  int line = 0;         // 0 if no error with a line has occurred
  std::string message;  // without the location
};

class SourceFile {
 public:
  // The constructors are implicit, because most callers have only a name. `last_error` may be null.
  SourceFile(const char* name) : name_(name) {}
  SourceFile(std::string name, SourceError* last_error = nullptr)
      : name_(std::move(name)), last_error_(last_error) {}

  const std::string& name() const { return name_; }
  // Prefixes an error with its location, as in "Dockerfile:7: unterminated heredoc".
  Error locate(int line, Error error) const {
    if (last_error_) *last_error_ = {line, error.message};
    return wrap(name_ + ":" + std::to_string(line), std::move(error));
  }

 private:
  std::string name_;
  SourceError* last_error_ = nullptr;
};

}  // namespace panal
