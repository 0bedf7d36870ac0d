using System.Collections;
using System.Security.Cryptography;
using System.Text;
using Quorate.Cli.Parsing;
using Quorate.Client;
using Quorate.Server.Services;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>A key of the file. It holds a hash instead of its value, so that large values need no memory.</summary>
internal sealed record ImportKey(byte[] Key, Guid Hash, int Length, uint Line) : IComparable<ImportKey>
{
    /// <summary>Half of the value's SHA-256.</summary>
    public static Guid HashOf(ReadOnlySpan<byte> value) => new(SHA256.HashData(value).AsSpan(0, 16));

    public static ImportKey Of(DumpPair pair) =>
        new(pair.Key, HashOf(pair.Value), pair.Value.Length, uint.CreateSaturating(pair.Line));

    public int CompareTo(ImportKey? other) => Key.AsSpan().SequenceCompareTo(other?.Key);
}

/// <summary>Reads a file's key/value pairs, and maps each key to the key that it will have in the store.</summary>
internal sealed class ImportSource(PairReader reader, byte[] prefix, byte[]? stripped)
{
    private readonly List<ImportKey> _keys = [];
    private readonly Dictionary<Bytes, long> _leases = [];
    private byte[] _stripped = stripped ?? [];

    /// <summary>Distinct, and in key order.</summary>
    public IReadOnlyList<ImportKey> Keys => _keys;

    /// <summary>Whether the prefix and a key run together without a separator, which gets a warning.</summary>
    public bool JoinsPrefix { get; private set; }

    public int PrefixLength => prefix.Length;

    /// <summary>The keys that the file's nulls and empty collections would have.</summary>
    public IEnumerable<(byte[] Key, long Line)> Empty =>
        from empty in reader.Empty
        let key = Encoding.UTF8.GetBytes(empty.Key)
        where key.AsSpan().StartsWith(_stripped)
        select ((byte[])[.. prefix, .. key.AsSpan(_stripped.Length)], empty.Value);

    public bool Has(byte[] key) => _keys.BinarySearch(new ImportKey(key, Hash: default, Length: 0, Line: 0)) >= 0;

    public static string Quote(ReadOnlySpan<byte> bytes) => QuotedBytes.Write(bytes, onlyAscii: false);

    public static string LacksPrefix(long line, byte[] key) =>
        $"{DumpNotes.At(line)}the key {Quote(key)} does not start with --strip-prefix";

    /// <summary>The lease that a key had when the file was written; 0 if it had none.</summary>
    public long LeaseOf(byte[] key) => _leases.GetValueOrDefault(key);

    /// <summary>Validates the whole file and fills <see cref="Keys"/>.</summary>
    public void Load(CancellationToken cancellationToken)
    {
        if (stripped is null && prefix is not [] && !reader.OmitsPrefix && HasPrefix(cancellationToken))
        {
            _stripped = prefix;
        }

        foreach (var pair in Read("checking", cancellationToken))
        {
            reader.SizeOf(pair);
            _keys.Add(ImportKey.Of(pair));
            if (pair.Lease != 0)
            {
                _leases[pair.Key] = pair.Lease;
            }
        }

        var first = _keys.FirstOrDefault() ?? throw reader.Fault("it has no key/value pairs");
        if (EndsInName(prefix) && !EndsInName(_stripped)
            && FolderPrefix.IsInName(first.Key.ElementAtOrDefault(prefix.Length)))
        {
            JoinsPrefix = true;
            reader.Warn(first.Line, $"--prefix does not end with a separator, so the key becomes {Quote(first.Key)}");
        }

        _keys.Sort((left, right) => left.CompareTo(right) is not 0 and var by ? by : left.Line.CompareTo(right.Line));
        RemoveDuplicates();
    }

    /// <summary>Reads the file again for the values of these keys.</summary>
    public IEnumerable<(ImportKey Key, byte[] Value)> ReadValues(
        IEnumerable<ImportKey> keys, string title, CancellationToken cancellationToken)
    {
        var missing = new BitArray(_keys.Count);
        foreach (var key in keys)
        {
            missing[_keys.BinarySearch(key)] = true;
        }

        foreach (var pair in missing.HasAnySet() ? Read(title, cancellationToken) : [])
        {
            var found = ImportKey.Of(pair);
            if (_keys.BinarySearch(found) is >= 0 and var at && missing[at] && found.Hash == _keys[at].Hash)
            {
                missing[at] = false;
                yield return (_keys[at], pair.Value);
            }
        }

        if (missing.HasAnySet())
        {
            throw reader.Fault("it changed during the import");
        }
    }

    private static bool EndsInName(byte[] text) => text is [.., var last] && FolderPrefix.IsInName(last);

    private void RemoveDuplicates()
    {
        var count = 1;
        for (var at = 1; at < _keys.Count; at++)
        {
            var (kept, key) = (_keys[count - 1], _keys[at]);
            if (key.CompareTo(kept) != 0)
            {
                _keys[count++] = key;
            }
            else if (key.Hash != kept.Hash)
            {
                throw reader.Fault(
                    $"line {key.Line}: the key {Quote(key.Key)} already has a different value on line {kept.Line}; "
                    + "remove one of them");
            }
        }

        _keys.RemoveRange(count, _keys.Count - count);
    }

    private IEnumerable<DumpPair> Read(string title, CancellationToken cancellationToken) =>
        reader.Read(title, cancellationToken).Select(pair => pair.Key.AsSpan().StartsWith(_stripped)
            ? pair with { Key = [.. prefix, .. pair.Key.AsSpan(_stripped.Length)] }
            : throw reader.Fault(LacksPrefix(pair.Line, pair.Key)));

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
