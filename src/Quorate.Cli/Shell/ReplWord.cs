namespace Quorate.Cli.Shell;

/// <summary>One word of a line.</summary>
/// <param name="Typed">The word as typed, including any quotes, which matter for keys and values.</param>
/// <param name="Text">The word without quotes and escapes.</param>
internal readonly record struct ReplWord(string Typed, string Text);
