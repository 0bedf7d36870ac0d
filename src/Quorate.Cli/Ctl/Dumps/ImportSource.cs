using System.Security.Cryptography;
using Quorate.Cli.Common;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// A fingerprint that an import keeps instead of the whole value, so that memory use does not grow with value sizes.
/// </summary>
/// <param name="Hash">Half of the value's SHA-256.</param>
/// <param name="Length">The size of the value.</param>
/// <param name="Start">Its first bytes in a dry run; otherwise empty.</param>
internal sealed record ValueDigest(UInt128 Hash, int Length, byte[] Start);

/// <summary>Reads a file's key/value pairs, and maps each key to the key that it will have in the store.</summary>
internal sealed class ImportSource(DumpReader reader, byte[] prefix, byte[]? stripped, bool isDryRun)
{
    private const int PreviewBytes = 1024;

    private readonly Dictionary<Bytes, (ValueDigest Value, long Line)> _keys = [];
    private byte[] _stripped = stripped ?? [];

    public IReadOnlyDictionary<Bytes, (ValueDigest Value, long Line)> Keys => _keys;

    public ValueDigest Digest(ReadOnlySpan<byte> value) => new(
        BitConverter.ToUInt128(SHA256.HashData(value)), value.Length,
        isDryRun ? value[..Math.Min(value.Length, PreviewBytes)].ToArray() : []);

    /// <summary>Validates the whole file and fills <see cref="Keys"/>.</summary>
    public void Load(CancellationToken cancellationToken)
    {
        if (stripped is null && prefix is not [] && !reader.Format.HoldsSettings() && HasPrefix(cancellationToken))
        {
            _stripped = prefix;
        }

        foreach (var pair in Read("checking", cancellationToken))
        {
            reader.SizeOf(pair);
            var value = Digest(pair.Value);
            if (!_keys.TryAdd(pair.Key, (value, pair.Line)) && _keys[pair.Key].Value.Hash != value.Hash)
            {
                throw reader.Fault(
                    $"line {pair.Line}: the key {Quote(pair.Key)} already has a different value on line "
                    + $"{_keys[pair.Key].Line}; remove one of them");
            }
        }

        if (_keys.Count == 0)
        {
            throw reader.Fault("it has no key/value pairs");
        }
    }

    /// <summary>Reads the file again for the values of these keys.</summary>
    public IEnumerable<DumpWrite> ReadPuts(IEnumerable<Bytes> keys, CancellationToken cancellationToken)
    {
        var missing = keys.ToHashSet();
        foreach (var pair in Read("importing", cancellationToken))
        {
            if (missing.Contains(pair.Key) && Digest(pair.Value).Hash == _keys[pair.Key].Value.Hash)
            {
                missing.Remove(pair.Key);
                yield return new DumpWrite(pair.Key, pair.Value);
            }
        }

        if (missing.Count > 0)
        {
            throw reader.Fault("it changed during the import");
        }
    }

    private static string Quote(byte[] key) => QuotedBytes.Write(key, onlyAscii: false);

    private IEnumerable<DumpPair> Read(string title, CancellationToken cancellationToken) =>
        reader.Read(title, cancellationToken).Select(pair => pair.Key.AsSpan().StartsWith(_stripped)
            ? pair with { Key = [.. prefix, .. pair.Key.AsSpan(_stripped.Length)] }
            : throw reader.Fault($"line {pair.Line}: the key {Quote(pair.Key)} does not start with --strip-prefix"));

    // Whether the file's keys already start with the prefix, as exported keys do. If so, the prefix is not added again.
    private bool HasPrefix(CancellationToken cancellationToken) =>
        reader.Read("checking", cancellationToken).Select(pair => pair.Key.AsSpan().StartsWith(prefix))
            .Distinct().Take(2).ToList() switch
        {
            [_, _] => throw reader.Fault(
                $"only some of its keys already start with {Quote(prefix)}; omit --prefix to keep the keys as they "
                + "are, or add --strip-prefix '' to put the prefix before all of them"),
            var found => found is [true],
        };
}
