#include "sys/http/plugin_socket.h"

#include <sys/socket.h>

#include <cstdlib>

#include "sys/loop/async_fd.h"

#include <doctest/doctest.h>

namespace panal {

// The plugin sends `reply`, and keeps the connection open if that ends in "...".
static Result<PluginResponse> call_plugin_that_sends(const std::optional<std::string>& reply) {
  std::string dir = "/tmp/panal-plugin-test-XXXXXX";
  REQUIRE(::mkdtemp(dir.data()));
  const Fd listener = reply ? listen_unix(dir + "/p.sock", 0600, "").value() : Fd();
  const bool hangs = reply && reply->ends_with("...");
  AsioLoop loop;
  Result<PluginResponse> result;
  const auto call = [&]() -> Task<void> {
    PluginRequest request{dir + "/p.sock", "Plugin.Activate", "{}", hangs ? Duration(1ms) : 1min};
    result = co_await make_plugin_caller(loop)(std::move(request));
    loop.stop();
  };
  Scope scope;
  scope.spawn(call());
  const Fd connection(reply ? ::accept(listener.get(), nullptr, nullptr) : -1);
  if (reply) CHECK(write_all(connection.get(), *reply));
  if (!hangs) ::shutdown(connection.get(), SHUT_WR);
  if (scope.size() > 0) loop.run();
  CHECK(remove_tree(dir));
  return result;
}

TEST_CASE("plugin socket: it reads each framing of a response") {
  CHECK(call_plugin_that_sends("HTTP/1.1 500 X\r\nContent-Length: 2\r\n\r\n{}")->status == 500);
  CHECK(call_plugin_that_sends("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n")
            ->body == "{}");
  CHECK(call_plugin_that_sends("HTTP/1.0 200 OK\r\n\r\n{}")->body == "{}");
}

TEST_CASE("plugin socket: only a request that was never sent is unavailable") {
  CHECK(call_plugin_that_sends(std::nullopt).error().code == Code::kUnavailable);
  CHECK(call_plugin_that_sends("").error().code == Code::kInternal);
  CHECK(call_plugin_that_sends("nonsense\r\n\r\n").error().code == Code::kInternal);
  CHECK(call_plugin_that_sends("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{}").error().code ==
        Code::kInternal);
  CHECK(call_plugin_that_sends("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n...").error().code ==
        Code::kTimeout);
}

}  // namespace panal
