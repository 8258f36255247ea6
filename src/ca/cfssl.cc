#include "ca/cfssl.h"

#include <algorithm>

#include "base/json.h"
#include "base/text.h"

namespace panal {

namespace {

struct Problem {
  int64_t code = 0;
  std::string message;
};
template <class A>
void fields(A& a, Problem& p) {
  a("code", p.code);
  a("message", p.message);
}

struct Signed {
  std::string certificate;
};
template <class A>
void fields(A& a, Signed& s) {
  a("certificate", s.certificate);
}

struct Answer {
  bool success = false;
  Signed result;
  std::vector<Problem> errors;
};
template <class A>
void fields(A& a, Answer& r) {
  a("success", r.success);
  a("result", r.result);
  a("errors", r.errors);
}

}  // namespace

// A stranger's words go into logs and to terminals.
static std::string in_a_line(std::string text) {
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return text.substr(0, 500);
}

std::string cfssl_request(const std::string& request, const Crypto::Subject& subject) {
  const std::string role = "swarm-" + subject.role;
  JsonArray hosts{Json(role), Json(subject.node_id)};
  if (subject.role == "manager") hosts.emplace_back("swarm-ca");
  return dump(JsonObject{
      {"hosts", hosts},
      {"certificate_request", request},
      {"subject", JsonObject{{"CN", subject.node_id},
                             {"names", JsonArray{JsonObject{{"O", subject.cluster}, {"OU", role}}}}}},
      {"profile", ""},
      {"crl_override", ""},
      {"label", ""}});
}

Result<std::string> cfssl_certificate(const HttpAnswer& answer) {
  const auto read = from_text<Answer>(answer.body);
  if (read && !read->errors.empty()) return fail(Code::kInvalid, in_a_line(read->errors[0].message));
  if (answer.status != 200)
    return fail(Code::kInvalid, "it responded with HTTP status " + std::to_string(answer.status));
  if (!read || !read->success || read->result.certificate.empty())
    return fail(Code::kInvalid, "its response contains no certificate");
  return read->result.certificate;
}

}  // namespace panal
