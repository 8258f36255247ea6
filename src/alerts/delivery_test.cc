#include "alerts/delivery.h"

#include <doctest/doctest.h>

#include "image/fetch_job.h"

namespace panal::alert_delivery_test {
namespace {

// Refuses the bodies that contain a text.
class FilteringServer final : public HttpClient {
 public:
  std::string refused_text;
  Result<HttpResponse> refusal = HttpResponse{.status = 400, .body = "Too long\n"};
  std::vector<std::string> bodies;

  Task<Result<HttpResponse>> round_trip(HttpClientRequest request) override {
    bodies.push_back(request.body);
    if (request.body.contains(refused_text)) co_return refusal;
    co_return HttpResponse{.status = 200};
  }
  Task<std::vector<std::string>> resolve(std::string) override { co_return std::vector<std::string>{}; }
};

Result<> deliver_to(FilteringServer& server, uint64_t earlier_failures = 0) {
  const AlertChannel channel{.url = "https://ntfy.sh/ops", .format = "ntfy"};
  const AlertMessage message{
      .title = "db is down",
      .problems = {Problem{.message = "db is down: cause"}, Problem{.message = "effect"}}};
  Result<> result = fail(Code::kTimeout, "the delivery has not finished");
  const auto run = [&]() -> Task<void> {
    result = co_await deliver_message(server, channel, message, earlier_failures);
  };
  Scope scope;
  scope.spawn(run());
  return result;
}

TEST_CASE("alert delivery: a refused message is shortened until the server accepts it") {
  using Case = std::pair<std::string, std::string>;
  for (const Case& texts : {Case{"effect", "db is down: cause"}, Case{"cause", "Problem: db is down"},
                            Case{"db", "lists 2 more"}}) {
    FilteringServer server;
    server.refused_text = texts.first;
    CHECK(deliver_to(server).has_value());
    CHECK(server.bodies.back().contains(texts.second));
  }
}

TEST_CASE("alert delivery: only a clear refusal permits skipping a message") {
  FilteringServer server;
  CHECK(deliver_to(server).error().message == "the server has responded with status 400: Too long");
  CHECK(server.bodies.size() == 4);
  CHECK(deliver_to(server).error().is(kMessageRefused));
  server.refusal = fail(Code::kInvalid, kMailRefused, "554 spam");
  CHECK(deliver_to(server).error().is(kMessageRefused));
  for (const int status : {401, 403, 404, 429, 500, 503}) {
    server.refusal = HttpResponse{.status = status};
    CHECK(!deliver_to(server, 9).error().is(kMessageRefused));
  }
}

TEST_CASE("alert delivery: an ambiguous status shortens a message only if it repeats") {
  FilteringServer server;
  server.refused_text = "effect";
  server.refusal = HttpResponse{.status = 403};
  CHECK(!deliver_to(server).has_value());
  CHECK(deliver_to(server, 2).has_value());
  server.refusal = HttpResponse{.status = 429};
  CHECK(!deliver_to(server, 2).has_value());
}

}  // namespace
}  // namespace panal::alert_delivery_test
