using System.Buffers;
using System.Text;
using System.Xml;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Permazen's dump: <c>entries</c> holds an <c>entry</c> for each pair, with a <c>key</c> and, unless it is empty, a
/// <c>value</c>, both in hexadecimal.
/// </summary>
internal static class XmlDump
{
    private const int ChunkBytes = 4096;

    /// <summary>Writes pairs as they come. Nothing in them needs escaping.</summary>
    public static async Task WriteAsync(IAsyncEnumerable<KeyValue> pairs, Stream file, bool indents)
    {
        var (outer, inner) = indents ? ("\n    ", "\n        ") : ("", "");
        await using var text = new StreamWriter(file, new UTF8Encoding(), ChunkBytes, leaveOpen: true);
        text.Write("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<entries>");
        await foreach (var pair in pairs)
        {
            text.Write($"{outer}<entry>{inner}<key>{Convert.ToHexStringLower(pair.Key.Span)}</key>");
            if (!pair.Value.IsEmpty)
            {
                text.Write($"{inner}<value>");
                text.Write(Convert.ToHexStringLower(pair.Value.Span));
                text.Write("</value>");
            }

            text.Write($"{outer}</entry>");
        }

        text.Write(indents ? "\n</entries>\n" : "</entries>\n");
    }

    /// <summary>Reads pairs one at a time.</summary>
    /// <exception cref="XmlException">The file is not valid XML.</exception>
    /// <exception cref="InvalidDataException">The file is not a dump, or a key or value exceeds the limit.</exception>
    public static IEnumerable<DumpPair> Read(TextReader text, long bytesMax)
    {
        using var xml = XmlReader.Create(text, new XmlReaderSettings
        {
            DtdProcessing = DtdProcessing.Prohibit,
            IgnoreComments = true,
            IgnoreWhitespace = true,
        });
        var (digits, chunk) = (new ArrayBufferWriter<char>(), new char[ChunkBytes]);
        if (TryEnter(xml, "entries"))
        {
            while (xml.MoveToContent() != XmlNodeType.EndElement)
            {
                var line = LineOf(xml);
                var key = TryEnter(xml, "entry") ? ReadBytes("key") : throw Unexpected(xml, "<key>");
                var value = xml.MoveToContent() == XmlNodeType.EndElement ? [] : ReadBytes("value");
                Leave(xml, "entry");
                yield return new DumpPair(key, value, line);
            }

            Leave(xml, "entries");
        }

        // Read past the root element, so that trailing content is an error.
        xml.MoveToContent();

        byte[] ReadBytes(string element)
        {
            var line = LineOf(xml);
            if (!TryEnter(xml, element))
            {
                return [];
            }

            digits.ResetWrittenCount();
            for (; xml.NodeType is XmlNodeType.Text or XmlNodeType.CDATA; xml.Read())
            {
                while (xml.ReadValueChunk(chunk, 0, chunk.Length) is > 0 and var count)
                {
                    digits.Write(digits.WrittenCount / 2 <= bytesMax
                        ? chunk.AsSpan(0, count)
                        : throw DumpFile.TooLarge(line, bytesMax));
                }
            }

            Leave(xml, element);
            return Decode(digits.WrittenSpan.Trim())
                ?? throw new InvalidDataException($"line {line}: the {element} is not pairs of hexadecimal digits");
        }
    }

    private static byte[]? Decode(ReadOnlySpan<char> digits)
    {
        var bytes = new byte[digits.Length / 2];
        return digits.Length % 2 == 0 && Convert.FromHexString(digits, bytes, out _, out _) == OperationStatus.Done
            ? bytes
            : null;
    }

    // Reads the start tag of an element. Returns false if the element is empty.
    private static bool TryEnter(XmlReader xml, string element)
    {
        var isEmpty = xml.IsStartElement(element) ? xml.IsEmptyElement : throw Unexpected(xml, $"<{element}>");
        xml.Read();
        return !isEmpty;
    }

    private static void Leave(XmlReader xml, string element)
    {
        if (xml.MoveToContent() != XmlNodeType.EndElement)
        {
            throw Unexpected(xml, $"</{element}>");
        }

        xml.Read();
    }

    private static int LineOf(XmlReader xml) => ((IXmlLineInfo)xml).LineNumber;

    private static InvalidDataException Unexpected(XmlReader xml, string expected) =>
        new($"line {LineOf(xml)}, position {((IXmlLineInfo)xml).LinePosition}: expected {expected}");
}
