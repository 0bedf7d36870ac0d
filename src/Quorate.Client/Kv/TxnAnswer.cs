using System.Text.Json.Serialization;

namespace Quorate.Client;

/// <summary>The response to a <see cref="Txn"/>.</summary>
/// <param name="Header">The response header.</param>
/// <param name="Succeeded">Whether all conditions held, so that the <c>Then</c> operations ran.</param>
/// <param name="Answers">
/// One response for each operation that ran, in order: a <see cref="GetAnswer"/>, <see cref="PutAnswer"/>,
/// <see cref="DeleteAnswer"/> or <see cref="TxnAnswer"/>.
/// </param>
public sealed record TxnAnswer(
    AnswerHeader Header,
    bool Succeeded,
    [property: JsonConverter(typeof(TxnAnswersJsonConverter))] IReadOnlyList<Answer> Answers) : Answer(Header);
