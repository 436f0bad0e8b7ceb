// These three lines are all that the guestbook needs outside its folder.
#include "tests/modules/guestbook/guestbook.hpp"

namespace dunlin {

void register_guestbook() {
  machine::add_module(guestbook::commands());
  assembly::add_role(guestbook::role());
  assembly::admin_routes().push_back(guestbook::route());
}

}  // namespace dunlin
