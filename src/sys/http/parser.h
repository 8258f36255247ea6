// An incremental HTTP/1.1 parser that confines Boost.Beast to one translation unit. The header is limited to
// 64 KiB, and the body is streamed without buffering.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace panal {

struct HttpHead {
  std::string method, target, reason;  // `reason` is for responses, the others for requests.
  int status = 0;
  std::vector<std::pair<std::string, std::string>> fields;  // Names are lowercase.
  bool keep_alive = true;
  bool upgrade = false;
  bool chunked = false;
  bool has_body = false;
};

class HttpParser {
 public:
  enum class Kind { kRequest, kResponse };
  explicit HttpParser(Kind kind);
  ~HttpParser();

  // Parses as much of `data` as possible, passes body bytes to `on_body` and returns the number of bytes
  // consumed. An error is permanent.
  Result<size_t> feed(std::string_view data, const std::function<void(std::string_view)>& on_body);
  Result<> finish();  // Call it at EOF.
  bool header_done() const;
  bool done() const;
  HttpHead& head();

  struct State;

 private:
  std::unique_ptr<State> state_;
};

}  // namespace panal
