#include "unpack/fetch/certificates.h"

#include "base/fd.h"
#include "base/system_cas.h"
#include "base/text_encoding.h"

namespace panal {

// Reads a PEM file so that it can be concatenated with others. It removes a byte order mark, because OpenSSL
// would skip a certificate that follows one.
static Result<std::string> read_pem(const std::string& path) {
  TRY(const std::string bytes, read_file(path));
  return decode_text_file(bytes).value_or(bytes) + "\n";
}

// Appends the CA certificates in a certs.d directory, which are its *.crt files.
static Result<> add_cas(const std::string& dir, std::string& cas) {
  if (dir.empty()) return {};
  for (const auto& name : list_dir_or_empty(dir)) {
    if (!name.ends_with(".crt")) continue;
    TRY(const std::string pem, read_pem(dir + "/" + name));
    cas += pem;
  }
  return {};
}

// Loads the first pair of NAME.cert and NAME.key in a certs.d directory. Fails with Docker's message if any
// such file lacks its counterpart.
static Result<> add_client_certificate(const std::string& dir, Certificates& certificates) {
  if (dir.empty()) return {};
  for (const auto& name : list_dir_or_empty(dir)) {
    const std::string stem = name.substr(0, name.rfind('.'));
    if (name.ends_with(".key") && !exists(dir + "/" + stem + ".cert"))
      return fail(Code::kInvalid, "missing client certificate " + stem + ".cert for key " + name);
    if (!name.ends_with(".cert")) continue;
    if (!exists(dir + "/" + stem + ".key"))
      return fail(Code::kInvalid, "missing key " + stem + ".key for client certificate " + name +
                                      ". CA certificates must use the extension .crt");
    if (!certificates.client_key.empty()) continue;  // libcurl presents only one certificate
    TRY(certificates.client_certificate, read_pem(dir + "/" + name));
    TRY(certificates.client_key, read_pem(dir + "/" + stem + ".key"));
  }
  return {};
}

Result<Certificates> load_certificates(const FetchJob& job) {
  // CAs in the job replace the system's CAs and certs.d for the server, but not for an HTTPS proxy.
  const bool has_own_cas = !job.ca_certificates.empty();
  const bool server_uses_cas = (job.url.starts_with("https:") || !job.mail_to.empty()) && !has_own_cas;
  const bool proxy_uses_cas = job.proxy.starts_with("https:");

  Certificates certificates;
  std::string cas;
  if (server_uses_cas || proxy_uses_cas) {
    cas = read_system_cas();
    certificates.lacks_system_cas = cas.empty();
    cas += "\n";
    TRYV(add_cas(job.certs_dir, cas));
    // A request that is sent to another host than the registry also trusts the CAs in that host's directory.
    TRYV(add_cas(job.host_certs_dir, cas));
  }

  if (proxy_uses_cas) certificates.proxy_cas = cas;
  if (has_own_cas) {
    certificates.server_cas = job.ca_certificates;
    certificates.client_certificate = job.certificate;
    certificates.client_key = job.key;
  } else if (server_uses_cas) {
    certificates.server_cas = std::move(cas);
    TRYV(add_client_certificate(job.certs_dir, certificates));
  }
  return certificates;
}

}  // namespace panal
