#include "sys/tls/pem_bundle.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>

#include "base/text.h"
#include "sys/tls/openssl_objects.h"

namespace panal {
namespace {

using namespace openssl;

constexpr size_t kMaxBundleCertificates = 16;
// Debian's default, with which HAProxy rejects RSA keys below 2048 bits and signatures with SHA-1.
constexpr int kProxySecurityLevel = 2;

struct PemBlock {
  std::string label;  // such as "CERTIFICATE"
  std::string text;   // with both boundary lines
};

std::unexpected<Error> invalid_bundle(std::string reason) {
  ERR_clear_error();
  return fail(Code::kInvalid, std::move(reason));
}

// Returns the PEM blocks of `input` in a normalized form, and fails if there are none. Blocks need not start
// on a line of their own: concatenating files without a final newline joins two boundaries. Indentation and
// empty lines come from pasting.
Result<std::vector<PemBlock>> split_pem_blocks(const std::string& input) {
  constexpr std::string_view kBegin = "-----BEGIN ", kDashes = "-----";
  const std::string text = sanitize_pem(input);
  std::vector<PemBlock> blocks;
  for (size_t at = text.find(kBegin); at != std::string::npos; at = text.find(kBegin, at)) {
    const size_t label_start = at + kBegin.size();
    const size_t label_end = std::min(text.find(kDashes, label_start), text.size());
    PemBlock block{.label = text.substr(label_start, label_end - label_start)};
    const std::string footer = "-----END " + block.label + "-----";
    const size_t body = label_end + kDashes.size(), end = text.find(footer, body);
    if (end == std::string::npos) return invalid_bundle("a PEM block has no END line: the file is truncated");

    block.text = "-----BEGIN " + block.label + "-----\n";
    for (const std::string& line : split(std::string_view(text).substr(body, end - body), '\n'))
      if (!trim(line).empty()) block.text += std::string(trim(line)) + "\n";
    block.text += footer + "\n";
    blocks.push_back(std::move(block));
    at = end + footer.size();
  }
  if (blocks.empty()) return invalid_bundle("it is not in PEM format: convert DER or PKCS #12 with openssl");
  return blocks;
}

Result<std::vector<Cert>> read_certificate_blocks(const std::vector<PemBlock>& blocks) {
  std::vector<Cert> certificates;
  for (const PemBlock& block : blocks) {
    if (block.label != "CERTIFICATE") continue;
    certificates.push_back(read_certificate(block.text));
    if (!certificates.back())
      return invalid_bundle("certificate " + std::to_string(certificates.size()) + " is damaged");
  }
  if (certificates.empty()) return invalid_bundle("it contains no certificate");
  return certificates;
}

// Returns the only private key among the blocks. Identical copies count as one, and an encrypted key is an
// error.
Result<Key> read_key_block(const std::vector<PemBlock>& blocks) {
  const PemBlock* found = nullptr;
  for (const PemBlock& block : blocks) {
    if (!block.label.ends_with("PRIVATE KEY")) continue;
    if (found && found->text != block.text) return invalid_bundle("it contains more than one private key");
    found = &block;
  }
  if (!found)
    return invalid_bundle("it contains no private key: put the key and the certificates into one file");
  // PKCS #8 marks an encrypted key in the label, and the traditional format with a Proc-Type header.
  if (found->label.starts_with("ENCRYPTED") || found->text.contains("Proc-Type:"))
    return invalid_bundle("the private key is protected by a passphrase: remove it with openssl pkey");
  // Without a callback, OpenSSL would prompt for a passphrase on the terminal.
  const auto no_passphrase = [](char*, int, int, void*) { return -1; };
  Key key(PEM_read_bio_PrivateKey(memory_bio(found->text).get(), nullptr, no_passphrase, nullptr));
  if (!key) return invalid_bundle("the private key is damaged");
  return key;
}

// Returns the key's certificate followed by its issuers. Certificates outside that chain are left out.
std::vector<X509*> build_chain(const std::vector<Cert>& certificates, EVP_PKEY* key) {
  X509* leaf = nullptr;
  // A renewed certificate may have been appended to its predecessor.
  for (const Cert& c : certificates)
    if (X509_check_private_key(c.get(), key) == 1 &&
        (!leaf || time_of(X509_get0_notAfter(c.get())) > time_of(X509_get0_notAfter(leaf))))
      leaf = c.get();
  if (!leaf) return {};

  std::vector<X509*> chain = {leaf};
  const auto is_next = [&chain](const Cert& c) {
    const auto is_same = [&c](X509* other) { return X509_cmp(c.get(), other) == 0; };
    return std::ranges::none_of(chain, is_same) && X509_check_issued(c.get(), chain.back()) == X509_V_OK;
  };
  for (auto it = std::ranges::find_if(certificates, is_next); it != certificates.end();
       it = std::ranges::find_if(certificates, is_next))
    chain.push_back(it->get());
  return chain;
}

// Returns the DNS names in the subjectAltName, and fails if there are none. Like browsers, this ignores the
// common name.
Result<std::vector<std::string>> read_dns_names(X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, Free<GENERAL_NAMES, GENERAL_NAMES_free>> entries(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(entries.get()); ++i) {
    const GENERAL_NAME* entry = sk_GENERAL_NAME_value(entries.get(), i);
    if (entry->type != GEN_DNS) continue;
    names.push_back(lower({reinterpret_cast<const char*>(ASN1_STRING_get0_data(entry->d.dNSName)),
                           static_cast<size_t>(ASN1_STRING_length(entry->d.dNSName))}));
  }
  if (names.empty())
    return invalid_bundle("the certificate has no DNS name in its subjectAltName, which browsers require");
  return names;
}

// Fails unless one of the names matches `host`, exactly or as a wildcard for its first label.
Result<> check_covers_host(const std::vector<std::string>& names, const std::string& host) {
  constexpr size_t kMaxListedNames = 3;
  const std::string wildcard = covering_wildcard(host);
  std::vector<std::string> listed;
  for (const std::string& name : names) {
    if (name == host || name == wildcard) return {};
    // The names appear in the error, so sanitize_pem() reduces them to ASCII.
    if (listed.size() < kMaxListedNames) listed.push_back(sanitize_pem(name));
  }
  return invalid_bundle("the certificate is for " + join(listed, ", ") + ", not for " + host);
}

// Loads the chain and its key into a TLS context with HAProxy's security level, and fails if OpenSSL refuses.
// One certificate that HAProxy cannot load would make it reject its whole configuration.
Result<> check_server_accepts(const std::vector<X509*>& chain, EVP_PKEY* key) {
  ERR_clear_error();
  const std::unique_ptr<SSL_CTX, Free<SSL_CTX, SSL_CTX_free>> context(SSL_CTX_new(TLS_server_method()));
  if (!context) return openssl_error("create a TLS context");
  SSL_CTX_set_security_level(context.get(), kProxySecurityLevel);
  bool is_accepted = SSL_CTX_use_certificate(context.get(), chain.front()) == 1 &&
                     SSL_CTX_use_PrivateKey(context.get(), key) == 1;
  for (size_t i = 1; is_accepted && i < chain.size(); ++i)
    is_accepted = SSL_CTX_add1_chain_cert(context.get(), chain[i]) == 1;
  if (is_accepted) return {};
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  return invalid_bundle(std::string("TLS servers reject the certificate (") + (reason ? reason : "unknown") +
                        "): it needs an ECDSA key or an RSA key of 2048 bits, and a SHA-256 signature");
}

}  // namespace

Result<WebCrypto::NamedBundle> parse_named_pem_bundle(const std::string& text) {
  TRY(const auto blocks, split_pem_blocks(text));
  if (std::ranges::count(blocks, "CERTIFICATE", &PemBlock::label) > std::ptrdiff_t{kMaxBundleCertificates})
    return invalid_bundle("it contains more than " + std::to_string(kMaxBundleCertificates) +
                          " certificates");
  TRY(const auto certificates, read_certificate_blocks(blocks));
  TRY(const Key key, read_key_block(blocks));
  const std::vector<X509*> chain = build_chain(certificates, key.get());
  if (chain.empty()) return invalid_bundle("the private key belongs to none of the certificates");
  TRY(std::vector<std::string> names, read_dns_names(chain.front()));
  TRYV(check_server_accepts(chain, key.get()));

  IssuedCertificate out{.key = pem(key.get()),
                        .not_before = time_of(X509_get0_notBefore(chain.front())),
                        .not_after = time_of(X509_get0_notAfter(chain.front()))};
  for (X509* certificate : chain) out.chain += pem(certificate);
  return WebCrypto::NamedBundle{std::move(out), std::move(names)};
}

Result<IssuedCertificate> parse_pem_bundle(const std::string& text, const std::string& host) {
  TRY(WebCrypto::NamedBundle bundle, parse_named_pem_bundle(text));
  TRYV(check_covers_host(bundle.names, host));
  return std::move(bundle.certificate);
}

Result<std::string> parse_pem_certificates(const std::string& text) {
  TRY(const auto blocks, split_pem_blocks(text));
  TRY(const auto certificates, read_certificate_blocks(blocks));
  std::string out;
  for (const Cert& certificate : certificates) out += pem(certificate.get());
  return out;
}

}  // namespace panal
