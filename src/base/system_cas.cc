#include "base/system_cas.h"

#include <cctype>
#include <cstdlib>
#include <unordered_set>
#include <vector>

#include "base/fd.h"
#include "base/text.h"

namespace panal {

static constexpr std::string_view kPemBegin = "-----BEGIN CERTIFICATE-----";
static constexpr std::string_view kPemEnd = "-----END CERTIFICATE-----";

static std::string read_ca_bundle() {
  if (const char* path = std::getenv("SSL_CERT_FILE"); path && *path) return read_file(path).value_or("");
  for (const char* path : {
           "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch
           "/etc/pki/tls/certs/ca-bundle.crt",                   // Fedora
           "/etc/ssl/ca-bundle.pem",                             // openSUSE
           "/etc/pki/tls/cacert.pem",                            // OpenELEC
           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // RHEL
           "/etc/ssl/cert.pem",                                  // Alpine
       })
    if (auto text = read_file(path)) return std::move(*text);
  return "";
}

static std::vector<std::string> ca_directories() {
  if (const char* list = std::getenv("SSL_CERT_DIR"); list && *list) return split(list, ':');
  return {"/etc/ssl/certs", "/etc/pki/tls/certs"};
}

// Returns the text between the delimiters of each certificate.
static std::vector<std::string_view> pem_bodies(std::string_view text) {
  std::vector<std::string_view> bodies;
  for (size_t begin = text.find(kPemBegin); begin != text.npos; begin = text.find(kPemBegin, begin)) {
    begin += kPemBegin.size();
    const size_t end = text.find(kPemEnd, begin);
    if (end == text.npos) break;
    bodies.push_back(text.substr(begin, end - begin));
    begin = end;
  }
  return bodies;
}

// Checks that the text encodes one complete DER sequence. OpenSSL would reject all CAs because of one damaged
// file, which Go skips.
static bool is_complete_certificate(std::string base64) {
  std::erase_if(base64, [](unsigned char c) { return std::isspace(c) != 0; });
  const std::string der = base64_decode(base64).value_or("");
  const auto byte = [&der](size_t index) -> size_t { return static_cast<unsigned char>(der[index]); };
  // The tag is followed by 0x81 or 0x82, for a length of one or two bytes.
  if (der.size() < 4 || der[0] != '\x30') return false;
  if (byte(1) == 0x81) return der.size() == 3 + byte(2);
  return byte(1) == 0x82 && der.size() == 4 + byte(2) * 256 + byte(3);
}

std::string read_system_cas() {
  std::string cas = read_ca_bundle();
  // The directories mostly repeat the bundle, and OpenSSL is slow to parse a certificate.
  std::unordered_set<std::string> known;
  for (const std::string_view body : pem_bodies(cas)) known.emplace(body);
  for (const auto& directory : ca_directories()) {
    for (const auto& name : list_dir_or_empty(directory)) {
      const std::string text = read_file(directory + "/" + name).value_or("");
      for (const std::string_view body : pem_bodies(text))
        if (known.emplace(body).second && is_complete_certificate(std::string(body)))
          cas.append("\n").append(kPemBegin).append(body).append(kPemEnd);
    }
  }
  return cas;
}

}  // namespace panal
