#include "actors/s3_gateway/one_reading.hpp"

#include "messages/cache_types.hpp"

namespace dunlin::s3 {

namespace {

failure two_readings(const context& c, const std::string& bucket) {
  const auto* host = find_header(c.request(), "host");
  return error("InvalidHostHeader",
               "Nothing was done: this cluster does not know the name \"" + *host +
                   "\", so the request may be about the bucket \"" + bucket +
                   "\" or about what its path names. Give the name that clients connect to, "
                   "without a bucket before it, as domain under [s3] in the topology file.");
}

failure no_bucket(const context& c) {
  return error(
      "InvalidBucketName",
      "\"" + c.host.bucket +
          "\", which the Host names before a domain of this cluster, is no bucket's "
          "name. If clients connect to that Host itself, give it as a further domain under "
          "[s3] in the topology file.");
}

bool harms_if_misread(const context& c) {
  if (c.what->misread == misreading::harmful_if_bare) return c.where.parameters.empty();
  return c.what->misread != misreading::harmless;
}

/// Newer SDKs name their operation where its path alone does not tell it, which below a bucket is
/// always one on an object.
bool means_an_object(const target& where) {
  return !where.bucket.empty() && where.key.empty() && where.find("x-id");
}

}  // namespace

const operation& read_operation(const context& c) {
  if (!c.host.bucket.empty() && !valid_bucket_name(c.host.bucket)) throw no_bucket(c);
  try {
    return operation_of(c.request(), c.where);
  } catch (const failure&) {
    if (!c.where.bucket.empty() || !c.host.in_doubt) throw;
    throw two_readings(c, c.host.rivals.front());
  }
}

task<void> expect_one_reading(context& c) {
  if (!c.host.rivals.empty() && means_an_object(c.where))
    throw two_readings(c, c.host.rivals.front());
  if (!harms_if_misread(c)) co_return;
  if (c.host.in_doubt && c.what->misread == misreading::changes_buckets)
    throw two_readings(c, c.host.rivals.front());
  for (const auto& name : c.host.rivals) {
    // An alias is often called like the one bucket behind it: its clients name it in the path, too.
    if (name == c.where.bucket) continue;
    const auto said = co_await look_up(c, cached::bucket, name);
    if (said.record) throw two_readings(c, name);
  }
}

}  // namespace dunlin::s3
