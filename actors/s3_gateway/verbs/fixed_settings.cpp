/// Settings that nobody can change here, told as S3 tells the same state.
#include "actors/s3_gateway/verbs.hpp"
#include "actors/s3_gateway/xml.hpp"

#include <utility>

namespace dunlin::s3 {

task<void> answer_empty(context& c, std::string_view root) {
  xml_writer xml;
  xml.open_root(root);
  xml.close();
  return answer_xml(c, xml.take());
}

task<void> answer_no_list(context& c, std::string_view root) {
  if (c.where.find("id")) throw error("NoSuchConfiguration");
  xml_writer xml;
  xml.open_root(root);
  xml.boolean("IsTruncated", false);
  xml.close();
  return answer_xml(c, xml.take());
}

task<void> get_payer(context& c) {
  xml_writer xml;
  xml.open_root("RequestPaymentConfiguration");
  xml.text("Payer", "BucketOwner");
  xml.close();
  return answer_xml(c, xml.take());
}

}  // namespace dunlin::s3
