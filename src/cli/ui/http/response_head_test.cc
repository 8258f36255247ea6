#include "cli/ui/http/response_head.h"

#include <doctest/doctest.h>

namespace panal::cli {

TEST_CASE("web UI: only well-formed responses that are not redirects reach the browser") {
  CHECK(check_response_head("HTTP/1.1 200 OK\r\nA: b\r\n\r\n") == 200);
  CHECK(check_response_head("HTTP/1.1 304\r\n\r\n") == 304);
  CHECK(check_response_head("HTTP/1.0 101 UPGRADED\r\n\r\n") == 101);
  for (const std::string head :
       {"HTTP/1.1 307 Moved\r\nLocation: /lab\r\n\r\n", "HTTP/1.1  302 Found\r\n\r\n",
        "HTTP/1.1 0302 x\r\n\r\n", "HTTP/1.1 200 OK\nContent-Length: 0\n\n\r\n\r\n",
        "HTTP/1.1 200 OK\rA: b\r\n\r\n", "HTTP/1.1 20", "\r\n\r\n"})
    CHECK_MESSAGE(!check_response_head(head), head);
}

}  // namespace panal::cli
