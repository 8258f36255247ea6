// The engine's API as projects use it, whatever connects to it.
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

  /// Both are called from several threads at the same time.
  Api(CallFn call, StreamFn stream) : call_(std::move(call)), stream_(std::move(stream)) {}

  /// The whole answer; a status of 400 and above is an error with the engine's message.
  Result<std::string> call(const std::string& method, const std::string& path,
                           const std::string& body = {}) const {
    return call_(method, path, body);
  }
  /// The answer as it comes.
  Result<> stream(const std::string& method, const std::string& path, const std::string& body,
                  const Sink& sink) const {
    return stream_(method, path, body, sink);
  }

 private:
  CallFn call_;
  StreamFn stream_;
};

}  // namespace panal::compose
