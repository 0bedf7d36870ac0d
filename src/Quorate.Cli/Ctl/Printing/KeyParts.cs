namespace Quorate.Cli.Ctl.Printing;

/// <summary>Which parts of each key-value are printed.</summary>
internal enum KeyParts
{
    /// <summary>The key and the value on separate lines, as in etcdctl.</summary>
    All,

    /// <summary>Only the keys, one per line.</summary>
    Keys,

    /// <summary>Only the values, one per line.</summary>
    Values,

    /// <summary>The bytes of the value, and nothing else.</summary>
    Bytes,

    /// <summary>Only the number of keys.</summary>
    Count,
}
