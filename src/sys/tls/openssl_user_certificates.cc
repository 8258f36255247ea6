#include "sys/tls/openssl_user_certificates.h"

#include "base/host_port.h"
#include "base/text.h"
#include "sys/tls/openssl_objects.h"

namespace panal {
namespace {

constexpr Duration kUserCaValidity = 20 * 365 * 24h;
// macOS rejects a server's certificate that is valid for much longer.
constexpr Duration kUserServerValidity = 365 * 24h;
constexpr Duration kUserBackdate = 24h;  // Allows for clocks that are behind.

struct LeafRequest {
  std::string common_name, organization;
  const char* usage;
  std::string alternative_names;
  WallTime now, expires;
};

Result<KeyPair> issue_user_leaf(const KeyPair& ca, const LeafRequest& request) {
  using namespace openssl;
  const Key ca_key = read_private_key(ca.key), key = new_key();
  const Cert issuer = read_certificate(ca.certificate);
  const Cert leaf =
      new_certificate(key.get(), seconds_of(request.now - kUserBackdate), seconds_of(request.expires));
  if (!ca_key || !issuer || !leaf) return openssl_error("issue certificate");
  add_name(X509_get_subject_name(leaf.get()), "O", request.organization);
  add_name(X509_get_subject_name(leaf.get()), "CN", request.common_name);
  X509_set_issuer_name(leaf.get(), X509_get_subject_name(issuer.get()));
  add_extension(leaf.get(), issuer.get(), NID_basic_constraints, "critical,CA:FALSE");
  add_extension(leaf.get(), issuer.get(), NID_key_usage, "critical,digitalSignature");
  add_extension(leaf.get(), issuer.get(), NID_ext_key_usage, request.usage);
  add_extension(leaf.get(), issuer.get(), NID_authority_key_identifier, "keyid");
  if (!request.alternative_names.empty())
    add_extension(leaf.get(), issuer.get(), NID_subject_alt_name, request.alternative_names.c_str());
  if (!X509_sign(leaf.get(), ca_key.get(), EVP_sha256())) return openssl_error("sign certificate");
  return KeyPair{pem(leaf.get()), pem(key.get())};
}

class OpensslUserCertificates final : public UserCertificates {
 public:
  Result<KeyPair> create_ca(WallTime now) override {
    using namespace openssl;
    const Key key = new_key();
    const Cert ca =
        new_certificate(key.get(), seconds_of(now - kUserBackdate), seconds_of(now + kUserCaValidity));
    if (!ca) return openssl_error("create CA");
    add_name(X509_get_subject_name(ca.get()), "CN", "Panal user CA");
    X509_set_issuer_name(ca.get(), X509_get_subject_name(ca.get()));
    add_extension(ca.get(), ca.get(), NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    add_extension(ca.get(), ca.get(), NID_key_usage, "critical,keyCertSign,cRLSign");
    add_extension(ca.get(), ca.get(), NID_subject_key_identifier, "hash");
    if (!X509_sign(ca.get(), key.get(), EVP_sha256())) return openssl_error("sign CA");
    return KeyPair{pem(ca.get()), pem(key.get())};
  }

  Result<KeyPair> issue_client(const KeyPair& ca, const std::string& user, const std::string& id,
                               WallTime now, WallTime expires) override {
    return issue_user_leaf(ca, {user, id, "clientAuth", "", now, expires});
  }

  Result<KeyPair> issue_server(const KeyPair& ca, const std::set<std::string>& names, WallTime now) override {
    std::vector<std::string> entries;
    // In OpenSSL's syntax, other characters could add a name.
    for (const std::string& name : names)
      if (is_ip(name))
        entries.push_back("IP:" + name);
      else if (!name.empty() &&
               name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == name.npos)
        entries.push_back("DNS:" + name);
    return issue_user_leaf(
        ca, {"Panal API", "Panal", "serverAuth", join(entries, ","), now, now + kUserServerValidity});
  }
};

}  // namespace

std::unique_ptr<UserCertificates> make_openssl_user_certificates() {
  return std::make_unique<OpensslUserCertificates>();
}

}  // namespace panal
