#include "cli/image/pull_and_load.h"

#include "cli/format/json_progress.h"
#include "client/credentials.h"
#include "client/images.h"

namespace panal::cli {

Result<> pull_image(const client::Client& client, const client::Config& config, const std::string& image,
                    const std::string& platform, bool all_tags, FILE* out, bool quiet) {
  const client::ImageReference reference = client::split_reference(image);
  client::PullOptions options{.repository = client::qualify_repository(reference.repository),
                              .platform = platform,
                              .auth = client::auth_header_for_image(config, reference.repository)};
  // The API's tag parameter also takes a digest. If it is empty, the daemon pulls all tags.
  if (!all_tags) options.tag = reference.digest.empty() ? reference.tag : reference.digest;
  if (!all_tags && options.tag.empty()) options.tag = "latest";
  JsonProgressPrinter progress(out, quiet);
  TRYV(client.images().pull(options, progress.sink()));
  return progress.result();
}

Result<> push_image(const client::Client& client, const client::Config& config, const std::string& image,
                    const std::vector<std::string>& platforms, bool all_tags, bool quiet) {
  const client::ImageReference name = client::split_reference(image);
  if (!name.digest.empty()) return fail(Code::kInvalid, "cannot push a digest reference");
  if (!all_tags && !quiet && name.tag.empty()) std::puts("Using default tag: latest");
  std::fflush(stdout);
  client::PushOptions options{.repository = name.repository,
                              .platforms = platforms,
                              .auth = client::auth_header_for_image(config, name.repository)};
  // Without a tag, the daemon pushes all tags of the repository.
  if (!all_tags) options.tag = name.tag.empty() ? "latest" : name.tag;
  JsonProgressPrinter progress(stdout, quiet);
  TRYV(client.images().push(options, progress.sink()));
  return progress.result();
}

void report_missing_image(const std::string& image) {
  const client::ImageReference name = client::split_reference(image);
  const bool has_tag_or_digest = !name.tag.empty() || !name.digest.empty();
  print_error("Unable to find image '" + image + (has_tag_or_digest ? "" : ":latest") + "' locally");
}

Result<> load_archive(const client::Client& client, int archive, bool quiet,
                      const std::vector<std::string>& platforms) {
  JsonProgressPrinter progress(stdout);
  TRYV(client.images().load(archive, quiet, platforms, progress.sink()));
  return progress.result();
}

}  // namespace panal::cli
