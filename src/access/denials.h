// Collects the results of independent checks, so that one error names all the grants that a request lacks.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal::access {

class Denials {
 public:
  void add(const Result<>& checked);
  bool empty() const { return !first_; }
  // The error has the code and the reason of the first failure, and one line for each distinct message.
  Result<> result() const;

 private:
  std::optional<Error> first_;
  std::vector<std::string> lines_;
};

}  // namespace panal::access
