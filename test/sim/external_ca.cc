#include "sim/external_ca.h"

#include "base/json.h"

namespace panal::sim {

static std::string at(const Json& json, const char* key) { return str(json.as_object().at(key)); }

Task<Result<HttpResponse>> SimExternalCaClient::round_trip(HttpClientRequest call) {
  do co_await loop_.sleep(20ms);
  while (!server_.is_reachable && !call.cancel->is_cancelled());
  if (call.cancel->is_cancelled()) co_return fail(Code::kCancelled, "context canceled");
  if (call.method != "POST") co_return HttpResponse{.status = 405};
  const Json request = *parse_json(call.body), &subject = request.as_object().at("subject");
  const Json& names = subject.as_object().at("names").as_array().at(0);
  auto certificate = crypto_.sign(at(request, "certificate_request"), server_.ca, at(subject, "CN"),
                                  at(names, "OU").substr(6), at(names, "O"), loop_.wall_now(), 90 * 24h);
  if (!certificate) co_return HttpResponse{.status = 400, .body = certificate.error().message};
  const JsonObject response{{"success", true}, {"result", JsonObject{{"certificate", *certificate}}}};
  co_return HttpResponse{.status = 200, .body = dump(response)};
}

}  // namespace panal::sim
