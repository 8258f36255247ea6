// Contexts on the disk: contexts/meta/HASH/meta.json and contexts/tls/HASH/docker/*.pem, HASH being that of
// the name.
#include <algorithm>

#include "base/fd.h"
#include "client/config.h"
#include "client/sha256.h"

namespace panal::cli {

std::string context_folder(const Config& config, std::string_view kind, const std::string& name) {
  return config.folder() + "/contexts/" + std::string(kind) + "/" + sha256(name);
}

static ContextEntry entry_of(const Config& config, const Json& meta) {
  ContextEntry out;
  out.name = text_at(meta, {"Name"});
  out.description = text_at(meta, {"Metadata", "Description"});
  out.address.host = text_at(meta, {"Endpoints", "docker", "Host"});
  out.address.verify = text_at(meta, {"Endpoints", "docker", "SkipTLSVerify"}) != "true";
  const std::string certificates = context_folder(config, "tls", out.name) + "/docker/";
  const auto file = [&](const char* name) {
    const std::string path = certificates + name;
    return exists(path) ? path : std::string();
  };
  out.address.ca = file("ca.pem");
  out.address.certificate = file("cert.pem");
  out.address.key = file("key.pem");
  out.address.tls = !out.address.ca.empty() || !out.address.certificate.empty();
  return out;
}

Result<ContextEntry> read_context(const Config& config, const std::string& name) {
  const std::string file = context_folder(config, "meta", name) + "/meta.json";
  const auto text = read_file(file);
  if (!text)
    return fail(Code::kNotFound, "context \"" + name + "\": context not found: " + text.error().message);
  TRY(const Json meta, parse_json(*text));
  ContextEntry out = entry_of(config, meta);
  TRY(out.address.host, full_address(out.address.host, out.address.tls));
  return out;
}

std::vector<std::string> context_names(const Config& config) {
  std::vector<std::string> out;
  const std::string folder = config.folder() + "/contexts/meta/";
  for (const auto& hash : list_dir(folder)) {
    const auto text = read_file(folder + hash + "/meta.json");
    const auto meta = text ? parse_json(*text) : fail(text.error());
    if (meta) out.push_back(text_at(*meta, {"Name"}));
  }
  std::ranges::sort(out);
  return out;
}

}  // namespace panal::cli
