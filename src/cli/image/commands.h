// Declares the handlers of the `image` commands, grouped by the file that defines them.
#pragma once
#include "cli/command/session.h"
#include "client/images.h"

namespace panal::cli {

// images.cc
Result<int> list_images(Session& session);
Result<int> show_history(Session& session);
Result<int> tag_image(Session& session);
Result<int> remove_images(Session& session);
Result<int> inspect_images(Session& session);
Result<int> search_images(Session& session);
// tree.cc
Result<int> show_image_tree(const Session& session, std::vector<client::ImageSummary> images);
// transfer.cc
Result<int> pull_images(Session& session);
Result<int> push_images(Session& session);
Result<int> save_images(Session& session);
Result<int> load_images(Session& session);
Result<int> import_image(Session& session);
// login.cc
Result<int> log_in(Session& session);
Result<int> log_out(Session& session);

}  // namespace panal::cli
