using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>How the key and the value of a JSON record are written.</summary>
internal enum RecordEncoding
{
    Base64,
    Text,

    /// <summary>The key is text and the value is base64.</summary>
    Consul,
}

/// <summary>
/// Detects the encoding of records that do not state it. Checking for valid base64 is not enough, because plain words
/// such as "name" are valid base64 too.
/// </summary>
internal static class RecordEncodings
{
    private const int SampleRecords = 1000;

    // The minimum length at which decoding to printable text is good evidence of base64. Shorter words, such as "city",
    // often decode to printable text by chance.
    private const int ConvincingLength = 12;

    /// <summary>Whether a record is very likely to be base64 rather than plain text.</summary>
    public static bool LooksEncoded(JsonRecord record) => LooksEncoded(record.Key)
        || (DecodesToText(record.Key) && record.Value is { } value && (value.IsPaddedBase64 || DecodesToText(value)));

    /// <exception cref="InvalidDataException">The records can be read in more than one way.</exception>
    public static RecordEncoding Detect(IEnumerable<JsonRecord> records, bool isLenient, DumpNotes notes)
    {
        var (areKeysValid, areValuesValid, hasEncodedValue, hasMarked) = (true, true, false, false);
        JsonRecord? first = null;
        foreach (var record in records.Take(SampleRecords))
        {
            // In a file written by `kvsave --text`, only base64 records state their encoding. Finding such a record
            // therefore suggests that the records with no stated encoding are plain text.
            hasMarked |= record is { StatedEncoding: RecordEncoding.Base64, IsInResponse: false };
            if (record.StatedEncoding is not null)
            {
                continue;
            }

            if (LooksEncoded(record) || (isLenient && !record.IsInResponse && DecodesToText(record.Key)))
            {
                return RecordEncoding.Base64;
            }

            first ??= record;
            areKeysValid &= record.Key.IsBase64;
            areValuesValid &= record.Value?.IsBase64 ?? true;
            hasEncodedValue |= record.Value is { } value && (value.IsPaddedBase64 || DecodesToText(value));
        }

        if (first is null)
        {
            return hasMarked && !isLenient ? RecordEncoding.Text : RecordEncoding.Base64;
        }

        if (isLenient && !first.IsInResponse)
        {
            notes.Warn(
                first.Line,
                "the keys decode from base64 to unprintable bytes; if the file holds plain text, load it with "
                + "`kvload --text` and delete these keys");
            return RecordEncoding.Base64;
        }

        return hasMarked || !areValuesValid ? RecordEncoding.Text
            : areKeysValid ? throw new InvalidDataException(
                "its keys and values are valid both as plain text and as base64; use --text or --base64")
            : hasEncodedValue && !first.IsInResponse ? throw new InvalidDataException(
                "its keys are plain text, but its values look like base64; use --format consul to decode the values, "
                + "or --text to store them as they are")
            : RecordEncoding.Text;
    }

    private static bool LooksEncoded(JsonField key) =>
        key.IsPaddedBase64 || (key.Value.Length >= ConvincingLength && DecodesToText(key));

    private static bool DecodesToText(JsonField one) => one.IsBase64 && PlainText.Of(one.FromBase64()) is [_, ..];
}
