namespace Quorate.Cli.Ctl.Printing;

/// <summary>Which parts of each key-value are printed.</summary>
internal enum KeyParts
{
    /// <summary>The key and the value on separate lines, as in etcdctl.</summary>
    All,

    /// <summary>The key on a line.</summary>
    Keys,

    /// <summary>The value on a line.</summary>
    Values,

    /// <summary>The bytes of the value, and nothing else.</summary>
    Bytes,

    /// <summary>Only the number of keys.</summary>
    Count,
}
