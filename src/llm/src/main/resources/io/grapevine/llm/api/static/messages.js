// Requests and answers of language models, as OpenAI's and Ollama's APIs define them.

import { exactly } from '../format.js';
import { network } from '../network.js';

/** The example of the work type with a model that a machine has. */
export function withKnownModel(example) {
  const [model] = network.machines.flatMap(machine => machine.models);
  return example && model ? { ...example, body: { ...example.body, model } } : example;
}

/** A payload that asks for the answer piece by piece, unless it says otherwise. Ollama's API does so by default. */
export function streamed(payload) {
  const request = JSON.parse(payload, exactly);
  return /(completions|responses)$/.test(request?.url) ? JSON.stringify({ ...request, body: { stream: true, ...request.body } }) : payload;
}

/** What a model thinks before it answers, in a piece of its output. */
export function thoughtText(value) {
  const delta = value?.choices?.[0]?.delta;
  return firstText([delta?.reasoning, delta?.reasoning_content, value?.message?.thinking, value?.thinking]);
}

/** The text in an answer or in a piece of one; empty for other JSON. */
export function answerText(value) {
  const choice = value?.choices?.[0];
  return firstText([
    choice?.delta?.content,
    choice?.message?.content,
    choice?.text,
    value?.model && (value.message?.content ?? value.response),
    value?.type === 'response.output_text.delta' && value.delta,
  ]);
}

const firstText = values => values.find(value => typeof value === 'string') ?? '';
