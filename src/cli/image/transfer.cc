// Implements pull, push, save, load and import.
#include "cli/image/transfer.h"

#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "base/fd.h"
#include "cli/command/hints.h"
#include "cli/files/user_files.h"
#include "cli/format/json_progress.h"
#include "cli/format/values.h"
#include "cli/image/commands.h"
#include "cli/options/platform.h"
#include "cli/terminal/terminal.h"
#include "client/credentials.h"
#include "client/images.h"

namespace panal::cli {

Result<> pull_image(const client::Client& client, const client::Config& config, const std::string& image,
                    const std::string& platform, bool all_tags, FILE* out, bool quiet,
                    const LayerStatusCallback& on_layer) {
  TRY(const client::ImageReference reference, client::split_checked_reference(image));
  client::PullOptions options{.repository = client::qualify_repository(reference.repository),
                              .platform = platform,
                              .auth = client::auth_header_for_image(config, reference.repository)};
  // The API's tag parameter also takes a digest. If it is empty, the daemon pulls all tags.
  if (!all_tags) options.tag = reference.digest.empty() ? reference.tag : reference.digest;
  if (!all_tags && options.tag.empty()) options.tag = "latest";
  JsonProgressPrinter progress(out, quiet);
  progress.on_layer = on_layer;
  Result<> pulled = client.images().pull(options, progress.sink());
  if (!pulled && !client::is_daemon_response(pulled.error())) return pulled;
  if (pulled) pulled = progress.result();
  if (!pulled) pulled.error().message += missing_image_hint(client, image);
  return pulled;
}

Result<> push_image(const client::Client& client, const client::Config& config, const std::string& image,
                    const std::vector<std::string>& platforms, bool all_tags, bool quiet) {
  TRY(const client::ImageReference name, client::split_checked_reference(image));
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

// Returns the name that `pull` and `push` print at the end, such as "docker.io/library/alpine:latest".
static std::string format_qualified_name(const client::ImageReference& name, bool all_tags) {
  const std::string tag = !name.digest.empty() ? "@" + name.digest
                          : all_tags           ? ""
                                               : ":" + (name.tag.empty() ? "latest" : name.tag);
  return client::qualify_repository(name.repository) + tag;
}

Result<int> pull_images(Session& session) {
  const std::string image = session.args.positional[0];
  TRY(const client::ImageReference name, client::split_checked_reference(image));
  const bool all_tags = session.args.get_bool("all-tags"), quiet = session.args.get_bool("quiet");
  if (all_tags && (!name.tag.empty() || !name.digest.empty()))
    return fail(Code::kInvalid, "tag can't be used with --all-tags/-a");
  if (!all_tags && !quiet && name.tag.empty() && name.digest.empty()) std::puts("Using default tag: latest");
  std::fflush(stdout);
  TRYV(pull_image(session.client, session.config, image, resolve_platform(session.args), all_tags, stdout,
                  quiet));
  std::puts(format_qualified_name(name, all_tags).c_str());
  return 0;
}

Result<int> push_images(Session& session) {
  TRY(const client::ImageReference name, client::split_checked_reference(session.args.positional[0]));
  const bool all_tags = session.args.get_bool("all-tags"), quiet = session.args.get_bool("quiet");
  if (all_tags && !name.tag.empty()) return fail(Code::kInvalid, "tag can't be used with --all-tags/-a");
  TRYV(push_image(session.client, session.config, session.args.positional[0],
                  session.args.get_list("platform"), all_tags, quiet));
  if (quiet) std::puts(format_qualified_name(name, all_tags).c_str());
  return 0;
}

Result<int> save_images(Session& session) {
  const ArchiveSource source = [&](const client::BodySink& sink) {
    return session.client.images().save(session.args.positional, session.args.get_list("platform"), sink);
  };
  TRYV(download(source, session.args.get("output")));
  return 0;
}

Result<int> load_images(Session& session) {
  const std::string file = session.args.get("input");
  if (file.empty() && ::isatty(0))
    return fail(Code::kInvalid, "requested load from stdin, but stdin is empty");
  TRY(const Fd input, open_input(file));
  // Progress is requested only for a terminal.
  TRYV(load_archive(session.client, input.get(), session.args.get_bool("quiet") || !::isatty(1),
                    session.args.get_list("platform")));
  return 0;
}

Result<int> import_image(Session& session) {
  const Args& args = session.args;
  TRY(const client::ImageReference name,
      client::split_new_image_name(args.positional.size() > 1 ? args.positional[1] : ""));
  client::ImportOptions options{.repository = name.repository,
                                .tag = name.tag,
                                .message = args.get("message"),
                                .changes = args.get_list("change"),
                                .platform = args.get("platform")};
  const std::string& source = args.positional[0];
  Fd input;
  if (source.starts_with("http://") || source.starts_with("https://")) {
    options.url = source;
  } else {
    TRY(input, open_input(source));
    options.archive_fd = input.get();
  }
  JsonProgressPrinter progress(stdout);
  TRYV(session.client.images().import_filesystem(options, progress.sink()));
  TRYV(progress.result());
  return 0;
}

}  // namespace panal::cli
