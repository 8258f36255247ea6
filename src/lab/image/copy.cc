#include "lab/image/copy.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>

#include "base/fd.h"
#include "base/text.h"
#include "cli/image/transfer.h"
#include "client/images.h"

namespace panal {

// Pulls the image if necessary and returns the name to export. It adds the default tag, because Docker would
// otherwise export every tag of the repository.
static Result<std::string> ensure_image(ImageSource& source, const std::string& image) {
  const client::ImageReference name = client::split_reference(image);
  std::string tagged = name.tag.empty() && name.digest.empty() ? image + ":latest" : image;
  for (const std::string& candidate : {tagged, image}) {  // the second may be an image ID
    const auto inspected = source.client.images().inspect_raw(candidate);
    if (inspected) return candidate;
    if (inspected.error().code != Code::kNotFound) return fail(inspected.error());
  }
  cli::report_missing_image(image);
  TRYV(cli::pull_image(source.client, source.config, image, "", /*all_tags=*/false, stderr, /*quiet=*/false));
  return tagged;
}

// The file is unlinked at once, so it disappears however the process exits.
static Result<Fd> make_unlinked_file(const std::string& scratch_dir) {
  std::string name = scratch_dir + "/images.XXXXXX";
  Fd file(::mkostemp(name.data(), O_CLOEXEC));
  if (!file) return fail(sys_error(errno, "create", name));
  ::unlink(name.c_str());
  return file;
}

// The progress output is suppressed unless standard output is a terminal.
static Result<> load_archive_into(int archive, client::Client& target) {
  return cli::load_archive(target, archive, ::isatty(1) == 0);
}

Result<> copy_images(ImageSource& source, const std::vector<std::string>& images, client::Client& target,
                     const std::string& scratch_dir) {
  std::vector<std::string> names;
  for (const auto& image : images) {
    TRY(names.emplace_back(), ensure_image(source, image));
  }
  TRY(const Fd archive, make_unlinked_file(scratch_dir));
  Result<> written;
  TRYV(source.client.images().save(names, {}, [&](std::string_view data) {
    written = write_all(archive.get(), data);
    return written.has_value();
  }));
  TRYV(written);
  ::lseek(archive.get(), 0, SEEK_SET);
  return load_archive_into(archive.get(), target);
}

Result<> load_image_file(const std::string& file, client::Client& target) {
  const Fd archive(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!archive) return fail(sys_error(errno, "open", file));
  return load_archive_into(archive.get(), target);
}

}  // namespace panal
