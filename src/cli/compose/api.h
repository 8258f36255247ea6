// The transport through which the Compose commands call the daemon. A dry run substitutes its own functions.
#pragma once
#include <functional>
#include <string>

#include "base/result.h"

namespace panal::compose {

class Api {
 public:
  using Sink = std::function<bool(std::string_view)>;
  using CallFn = std::function<Result<std::string>(const std::string& method, const std::string& path,
                                                   const std::string& body)>;
  using StreamFn = std::function<Result<>(const std::string& method, const std::string& path,
                                          const std::string& body, const Sink& sink)>;

  // Both functions must be thread-safe.
  Api(CallFn call, StreamFn stream) : call_(std::move(call)), stream_(std::move(stream)) {}

  // Returns the response body. A status of 400 or above is an error with the daemon's message.
  Result<std::string> call(const std::string& method, const std::string& path,
                           const std::string& body = {}) const {
    return call_(method, path, body);
  }
  // Passes the response body to `sink` as it arrives.
  Result<> stream(const std::string& method, const std::string& path, const std::string& body,
                  const Sink& sink) const {
    return stream_(method, path, body, sink);
  }

 private:
  CallFn call_;
  StreamFn stream_;
};

}  // namespace panal::compose
