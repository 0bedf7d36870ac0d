using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>One prefix of a configuration source. It converts the stored keys to settings.</summary>
internal sealed class Layer
{
    private readonly ConfigurationValueParser _parser;
    private bool _usesDocument;

    public Layer(string prefix, ConfigurationValueParser parser)
    {
        _parser = parser;
        Prefix = prefix is "" or [.., '/' or ':'] ? prefix : $"{prefix}/";
        var parsesDocuments = parser != ConfigurationValueParsers.Text;
        DocumentKey = parsesDocuments && Prefix != prefix ? prefix : null;
    }

    public string Prefix { get; }

    /// <summary>The key beside the prefix that may have a whole document, or null.</summary>
    public string? DocumentKey { get; }

    /// <summary>Returns the settings, of which later ones override earlier ones.</summary>
    /// <param name="stored">The keys, in order.</param>
    /// <param name="warnings">Receives what is wrong with the keys.</param>
    /// <exception cref="FormatException">A value cannot be parsed.</exception>
    public List<KeyValuePair<string, string?>> Parse(KeyValue[] stored, List<KeyWarning> warnings)
    {
        List<KeyValuePair<string, string?>> settings = [];
        if (stored is [var first, .. var others] && first.Key.ToString() == DocumentKey)
        {
            settings.AddRange(ParseDocument(first, isAlone: others.Length == 0, warnings));
            stored = others;
        }

        // The keys override the document by design, so only two keys can collide.
        var origins = new Dictionary<string, Bytes>(StringComparer.OrdinalIgnoreCase);
        foreach (var one in stored.Where(static one => !IsFolder(one)))
        {
            foreach (var setting in Parse(one))
            {
                if (origins.TryGetValue(setting.Key, out var hidden) && hidden != one.Key)
                {
                    warnings.Add(new KeyWarning.Collision(one.Key.ToString(), hidden.ToString()));
                }

                origins[setting.Key] = one.Key;
                settings.Add(setting);
            }
        }

        return settings;
    }

    // Consul stores a folder as such a key.
    private static bool IsFolder(KeyValue stored) => stored.Value.IsEmpty && stored.Key.Span is [.., (byte)'/'];

    // An application that keeps its settings under the prefix may use the document's key for something else. So until
    // that key has yielded settings, a value that cannot be parsed is only logged.
    private KeyValuePair<string, string?>[] ParseDocument(KeyValue stored, bool isAlone, List<KeyWarning> warnings)
    {
        try
        {
            var document = Parse(stored);
            _usesDocument |= document.Length > 0;
            return document;
        }
        catch (FormatException error) when (!_usesDocument && !isAlone)
        {
            warnings.Add(new KeyWarning.SkippedDocument(Prefix, error.Message));
            return [];
        }
    }

    private KeyValuePair<string, string?>[] Parse(KeyValue stored)
    {
        try
        {
            var key = stored.Key.ToString();

            // A value that is not a document would become a setting without a name.
            return key == DocumentKey
                ? [.. _parser("", stored.Value).Where(static setting => setting.Key.Length > 0)]
                : [.. _parser(key[Prefix.Length..].Replace('/', ':'), stored.Value)];
        }
        catch (Exception error)
        {
            throw new FormatException($"The value of '{stored.Key}' cannot be parsed: {error.Message}", error);
        }
    }
}
