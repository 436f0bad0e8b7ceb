// U2: the AWS SDK for JavaScript, version 2. tools/applications installs it and starts the cluster.
const assert = require("assert");
const AWS = require("aws-sdk");

async function main() {
  const settings = {endpoint: process.env.AWS_ENDPOINT_URL, s3ForcePathStyle: true};
  const s3 = new AWS.S3(settings), Bucket = "sdk2", at = {Bucket, Key: "a b+c"};
  await s3.createBucket({Bucket, ObjectOwnership: "ObjectWriter"}).promise();
  const Body = require("crypto").randomBytes(12 << 20);
  const {Location} = await s3.upload({...at, Body, ACL: "public-read"}).promise();
  assert(Body.equals(Buffer.from(await (await fetch(Location)).arrayBuffer())));

  const described = {ContentType: "text/plain", CacheControl: "max-age=5", ContentDisposition: "inline"};
  const headers = {"Content-Type": "text/plain", "Content-Disposition": "inline", "Cache-Control": "max-age=5"};
  for (const signer of [s3, new AWS.S3({...settings, signatureVersion: "v4"})]) {
    const link = signer.getSignedUrl("putObject", {...at, ...described});
    const put = await fetch(link, {method: "PUT", body: link, headers});
    assert.equal(put.status, 200, await put.text());
    const got = await s3.getObject(at).promise();
    for (const name in described) assert.equal(got[name], described[name]);
    assert.equal(await (await fetch(signer.getSignedUrl("getObject", at))).text(), link);
  }
  const Objects = (await s3.listObjectsV2({Bucket}).promise()).Contents.map(({Key}) => ({Key}));
  await s3.deleteObjects({Bucket, Delete: {Objects}}).promise();
  await s3.deleteBucket({Bucket}).promise();
  console.log(`JavaScript SDK ${AWS.VERSION}: ok`);
}

main();
