#include "ca/cfssl.h"

#include <algorithm>

#include "base/json.h"
#include "base/text.h"

namespace panal {

namespace {

struct CfsslError {
  int64_t code = 0;
  std::string message;
};
template <class A>
void fields(A& a, CfsslError& p) {
  a("code", p.code);
  a("message", p.message);
}

struct CfsslResult {
  std::string certificate;
};
template <class A>
void fields(A& a, CfsslResult& s) {
  a("certificate", s.certificate);
}

struct CfsslResponse {
  bool success = false;
  CfsslResult result;
  std::vector<CfsslError> errors;
};
template <class A>
void fields(A& a, CfsslResponse& r) {
  a("success", r.success);
  a("result", r.result);
  a("errors", r.errors);
}

}  // namespace

// The text comes from another server and ends up in logs and terminals.
static std::string sanitize_message(std::string text) {
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return text.substr(0, 500);
}

std::string make_cfssl_request(const std::string& csr, const Crypto::Subject& subject) {
  const std::string role = "swarm-" + subject.role;
  // `hosts` become the certificate's subject alternative names. Managers also serve as the CA.
  JsonArray hosts{Json(role), Json(subject.node_id)};
  if (subject.role == "manager") hosts.emplace_back("swarm-ca");
  return dump(JsonObject{
      {"hosts", hosts},
      {"certificate_request", csr},
      {"subject", JsonObject{{"CN", subject.node_id},
                             {"names", JsonArray{JsonObject{{"O", subject.cluster}, {"OU", role}}}}}},
      {"profile", ""},
      {"crl_override", ""},
      {"label", ""}});
}

Result<std::string> parse_cfssl_response(const HttpResponse& response) {
  const auto parsed = decode_json<CfsslResponse>(response.body);
  if (parsed && !parsed->errors.empty())
    return fail(Code::kInvalid, sanitize_message(parsed->errors[0].message));
  if (response.status != 200)
    return fail(Code::kInvalid, "it responded with HTTP status " + std::to_string(response.status));
  if (!parsed || !parsed->success || parsed->result.certificate.empty())
    return fail(Code::kInvalid, "its response contains no certificate");
  return parsed->result.certificate;
}

}  // namespace panal
