#include "cli/image/reference.h"

#include "cli/format/json_progress.h"
#include "client/credentials.h"

namespace panal::cli {

std::string ImageReference::to_string() const {
  return repository + (tag.empty() ? "" : ":" + tag) + (digest.empty() ? "" : "@" + digest);
}

ImageReference split_reference(const std::string& text) {
  ImageReference out{text, "", ""};
  if (const size_t at = text.find('@'); at != text.npos) {
    out.digest = text.substr(at + 1);
    out.repository.resize(at);
  }
  const size_t colon = out.repository.rfind(':');
  if (colon != text.npos && out.repository.find('/', colon) == text.npos) {
    out.tag = out.repository.substr(colon + 1);
    out.repository.resize(colon);
  }
  return out;
}

std::string qualify_repository(const std::string& repository) {
  const std::string first = repository.substr(0, repository.find('/'));
  const bool has_host =
      first != repository && (first.find_first_of(".:") != first.npos || first == "localhost");
  if (has_host) return repository;
  return "docker.io/" + std::string(repository.contains('/') ? "" : "library/") + repository;
}

std::string make_platform_query(const Args& args, std::string_view name) {
  std::string out;
  for (const auto& platform : args.get_list("platform")) {
    const auto parts = split(platform, '/');
    JsonObject oci_platform{{"os", parts[0]}, {"architecture", parts.size() > 1 ? parts[1] : ""}};
    if (parts.size() > 2) oci_platform["variant"] = parts[2];
    out += "&" + std::string(name) + "=" + url_encode(dump(oci_platform));
  }
  return out;
}

Result<> pull_image(Client& client, const Config& config, const std::string& image,
                    const std::string& platform, bool all_tags, FILE* out, bool quiet) {
  const ImageReference name = split_reference(image);
  std::string query = "/images/create?fromImage=" + url_encode(qualify_repository(name.repository));
  if (!all_tags)
    query += "&tag=" + url_encode(!name.digest.empty() ? name.digest
                                  : name.tag.empty()   ? "latest"
                                                       : name.tag);
  if (!platform.empty()) query += "&platform=" + url_encode(platform);
  const Headers auth = auth_header_for_image(config, name.repository);
  JsonProgressPrinter progress(out, quiet);
  TRYV(client.stream("POST", query, [&](std::string_view data) { return progress.feed(data); }, "", auth));
  return progress.result();
}

void report_missing_image(const std::string& image) {
  const ImageReference name = split_reference(image);
  const bool has_tag_or_digest = !name.tag.empty() || !name.digest.empty();
  print_error("Unable to find image '" + image + (has_tag_or_digest ? "" : ":latest") + "' locally");
}

Result<> load_archive(Client& client, int archive, bool quiet, const std::string& extra_query) {
  JsonProgressPrinter progress(stdout);
  const std::string query = "/images/load?quiet=" + std::string(quiet ? "1" : "0") + extra_query;
  TRYV(client.upload("POST", query, archive, [&](std::string_view data) { return progress.feed(data); },
                     {{"Content-Type", "application/x-tar"}}));
  return progress.result();
}

}  // namespace panal::cli
