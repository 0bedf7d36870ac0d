using System.Text;
using System.Xml;

namespace Quorate.Cli.S3;

/// <summary>
/// Validates responses before the AWS SDK parses them. The SDK would read a body of any size, treat a proxy's web page
/// as an empty result, and drop the reason of an error that is not in Amazon's format.
/// </summary>
/// <param name="inner">Sends the requests.</param>
/// <param name="onResponse">Receives the error of each response, or null for a success.</param>
internal sealed class AwsResponseFilter(HttpMessageHandler inner, Action<AwsException?> onResponse)
    : DelegatingHandler(inner)
{
    /// <summary>
    /// Replaces the ETag header of a download. The SDK expects an ETag without a dash to be the content's MD5, which
    /// other providers do not guarantee.
    /// </summary>
    public const string ETagHeader = "x-amz-meta-quorate-etag";

    private const int BodyBytesMax = 8 << 20;

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = await base.SendAsync(request, cancellationToken);
        try
        {
            var isListing = request.RequestUri!.Query.Split('?', '&', '=').Any(key => key is "list-type" or "uploads");
            if (response.IsSuccessStatusCode && request.Method == HttpMethod.Get && !isListing)
            {
                MoveETag(response);
                onResponse(null);
                return response;
            }

            await response.Content.LoadIntoBufferAsync(BodyBytesMax, cancellationToken);
            var body = Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync(cancellationToken));
            var error = FindError(response, body, needsResult: isListing || request.Method == HttpMethod.Post);
            onResponse(error);

            // The SDK still gets error statuses, because it handles Amazon's redirects and clock skew.
            return error is not null && response.IsSuccessStatusCode ? throw error : response;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    private static void MoveETag(HttpResponseMessage response)
    {
        if (response.Headers.NonValidated.TryGetValues("ETag", out var etag))
        {
            response.Headers.TryAddWithoutValidation(ETagHeader, etag.ToString());
            response.Headers.Remove("ETag");
        }
    }

    private static AwsException? FindError(HttpResponseMessage response, string body, bool needsResult)
    {
        var (root, fields) = ParseXml(body.TrimStart('\uFEFF').TrimStart());
        var status = (int)response.StatusCode;

        // S3 can send an error with status 200. Google Cloud Storage names a missing permission in Details.
        if (root is "Error" or "ErrorResponse")
        {
            var reason = $"{fields.GetValueOrDefault("Message")} {fields.GetValueOrDefault("Details")}";
            return AwsException.Rejected(status, fields.GetValueOrDefault("Code"), reason);
        }

        // The body of a success is never quoted, because it may hold credentials.
        var isResult = root.EndsWith("Result", StringComparison.Ordinal)
            || root.EndsWith("Response", StringComparison.Ordinal) || root.EndsWith("Output", StringComparison.Ordinal);
        return !response.IsSuccessStatusCode ? AwsException.Rejected(status, code: null, isResult ? "" : body)
            : needsResult && !isResult ? AwsException.Invalid("it is not a complete XML result; check the endpoint")
            : null;
    }

    // Returns the root element's name and the text of the elements. Malformed XML has no root, unless it is an error.
    private static (string Root, Dictionary<string, string> Fields) ParseXml(string body)
    {
        var (root, element, fields) = ("", "", new Dictionary<string, string>());
        try
        {
            using var reader = XmlReader.Create(new StringReader(body), new() { CheckCharacters = false });
            while (reader.Read())
            {
                if (reader.NodeType == XmlNodeType.Element)
                {
                    (root, element) = (reader.Depth == 0 ? reader.LocalName : root, reader.LocalName);
                }
                else if (reader.NodeType is XmlNodeType.Text or XmlNodeType.CDATA)
                {
                    fields.TryAdd(element, reader.Value);
                }
            }
        }
        catch (XmlException)
        {
            root = root is "Error" or "ErrorResponse" ? root : "";
        }

        return (root, fields);
    }
}
