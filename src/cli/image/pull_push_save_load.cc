// Implements pull, push, save, load and import.
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "base/fd.h"
#include "cli/files/download.h"
#include "cli/files/input_file.h"
#include "cli/format/json_progress.h"
#include "cli/format/values.h"
#include "cli/image/commands.h"
#include "cli/image/pull_and_load.h"
#include "cli/options/platform.h"
#include "cli/terminal/terminal.h"
#include "client/credentials.h"

namespace panal::cli {

// Returns the name that `pull` and `push` print at the end, such as "docker.io/library/alpine:latest".
static std::string format_qualified_name(const client::ImageReference& name, bool all_tags) {
  const std::string tag = !name.digest.empty() ? "@" + name.digest
                          : all_tags           ? ""
                                               : ":" + (name.tag.empty() ? "latest" : name.tag);
  return client::qualify_repository(name.repository) + tag;
}

Result<int> pull_images(Session& session) {
  const std::string image = session.args.positional[0];
  const client::ImageReference name = client::split_reference(image);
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
  const client::ImageReference name = client::split_reference(session.args.positional[0]);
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
