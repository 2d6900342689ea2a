/** The severity of a state, which determines its symbol and colour. */
export type Tone = 'lost' | 'bad' | 'work' | 'unknown' | 'good';
