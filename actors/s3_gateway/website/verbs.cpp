#include "actors/s3_gateway/website/verbs.hpp"

#include "actors/s3_gateway/bucket_write.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/website/configuration.hpp"

namespace dunlin::s3 {

v1::Website website_of(const context& c) {
  auto site = setting_of<v1::Website>(c.bucket, v1::BucketSetting::WEBSITE);
  if (!site) throw error("NoSuchWebsiteConfiguration");
  return std::move(*site);
}

task<void> get_website(context& c) { return answer_xml(c, website_document(website_of(c))); }

task<void> put_website(context& c) {
  constexpr std::size_t website_bytes_max = 128u << 10;
  const auto configuration = co_await read_body_as(c, "WebsiteConfiguration", website_bytes_max);
  auto site = read_website(configuration).SerializeAsString();
  co_await put_setting(c, v1::BucketSetting::WEBSITE, std::move(site));
  co_await answer_status(c, 200);
}

}  // namespace dunlin::s3
