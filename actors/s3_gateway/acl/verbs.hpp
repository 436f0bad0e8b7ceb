/// The operations on ACLs and on object ownership.
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

task<void> get_bucket_acl(context& c);
task<void> put_bucket_acl(context& c);
task<void> get_object_acl(context& c);
task<void> put_object_acl(context& c);
task<void> get_ownership(context& c);
task<void> put_ownership(context& c);
task<void> delete_ownership(context& c);

}  // namespace dunlin::s3
