namespace Quorate.Cli.Ctl;

/// <summary>The output format of a client command.</summary>
internal enum OutputFormat
{
    /// <summary>Tables on a terminal, and plain lines otherwise.</summary>
    Usual,

    /// <summary>Lines as etcdctl prints them.</summary>
    Simple,

    /// <summary>JSON as etcdctl prints it.</summary>
    Json,

    /// <summary>One line per field, as etcdctl prints them.</summary>
    Fields,

    /// <summary>Tables. A terminal gets only the columns that fit.</summary>
    Table,

    /// <summary>Tables with all columns.</summary>
    Wide,
}
