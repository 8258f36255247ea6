// Writes the head of an HTTP/1.1 request. The API client and the components that forward requests share it.
#pragma once
#include <string>
#include <string_view>

namespace panal {

class RequestHead {
 public:
  // The caller must have encoded `target`, and must pass no line breaks in any argument.
  RequestHead(std::string_view method, std::string_view target) {
    text_.append(method).append(" ").append(target).append(" HTTP/1.1\r\n");
  }

  RequestHead& add(std::string_view name, std::string_view value) {
    text_.append(name).append(": ").append(value).append("\r\n");
    return *this;
  }

  // Returns the request line, the headers and the empty line that ends them.
  std::string text() const { return text_ + "\r\n"; }

 private:
  std::string text_;
};

}  // namespace panal
